/** A kind of event: what it carries, and when it comes. */
export interface EventHelp {
  readonly data: string;
  readonly when: string;
}

/** Every kind of event as docs/events.md has it, written by scripts/event_help.mjs. */
export const EVENTS: Readonly<Record<string, EventHelp>> = {
  "actor.started": { "data": "kind", "when": "init returned its methods" },
  "actor.exited": {
    "data": "reason",
    "when": "it ended; its names are free, its monitors were told",
  },
  "node.down": { "data": "reason", "when": "a thread ended; its actors' monitors were told" },
  "node.unresponsive": {
    "data": "phi, sinceMs, method, methodSinceMs",
    "when":
      "a thread gives no sign of life: method keeps it, if any does, and phi is how sure that is",
  },
  "node.responsive": { "data": "silentMs", "when": "that thread answers again" },
  "deadletter": {
    "data": "to, method, why, count",
    "when":
      "a tell reached nobody: noproc, full, stopped, no_method, not_cloneable, stash_full (too many wait for a name to come back), or overrun (more waits for that actor than may); count where it stands for several",
  },
  "tell.refused": {
    "data": "method, error",
    "when": "a method refused a tell; nobody waited for the answer",
  },
  "ask.late_reply": {
    "data": "to, method, lateBy",
    "when": "a method finished after its caller had given up",
  },
  "ask.expired": {
    "data": "method",
    "when": "a request waited past its caller's deadline and was skipped",
  },
  "link.refused": {
    "data": "from, message",
    "when": "a thread sent something else than envelopes",
  },
  "thread.stuck": { "data": "sinceMs", "when": "a thread was ended and runs on: it is a zombie" },
  "thread.gone": { "data": "afterMs", "when": "a zombie has ended after all" },
  "name.lost": {
    "data": "name, meta",
    "when":
      "an actor lost its name to another, since its thread was silent while the name server was started again",
  },
  "link.dropped": {
    "data": "from, to, method, mid, why",
    "when": "a fault lost a message that carries an id to be followed by",
  },
  "supervisor.restart": {
    "data": "id, attempt, delay, reason",
    "when": "a child is started again",
  },
  "supervisor.gave_up": {
    "data": "id, why, intensity, periodMs",
    "when":
      "too many restarts; the supervisor ends. why is the limit: intensity, or max_restarts of the backoff",
  },
  "supervisor.child_failed": {
    "data": "id, reason",
    "when": "a child ended otherwise than it should",
  },
  "supervisor.start_failed": { "data": "id, error", "when": "a child did not start" },
  "supervisor.shutdown_error": {
    "data": "id, reason",
    "when": "a child that was told to stop ended with an error, or was killed",
  },
  "supervisor.auto_shutdown": {
    "data": "id",
    "when": "the end of a significant child ends the supervisor",
  },
  "supervisor.warning": {
    "data": "text",
    "when": "its options allow something that is seldom wanted",
  },
  "supervisor.foreign_exit": {
    "data": "actor, reason",
    "when": "an actor ended that the supervisor was linked to, and that is no child of it",
  },
  "gateway.up": { "data": "key, addresses", "when": "this machine can be reached by others" },
  "network.waiting": {
    "data": "sought, why",
    "when": "no machine answers yet, and this one waits",
  },
  "network.founded": {
    "data": "missed",
    "when": "this machine founds a network; those that it remembers did not answer",
  },
  "network.yields": {
    "data": "to, join",
    "when": "it gives up a network in which it is alone, for that of a machine it has been with",
  },
  "network.apart": {
    "data": "why, problem",
    "when": "a machine was reached, and the two do not get together",
  },
  "network.known": {
    "data": "known, port",
    "when": "the roster has changed; a cluster writes it down, and does not pass it on",
  },
  "network.sight": {
    "data": "sight",
    "when": "who is connected directly with whom has changed; a cluster does not pass it on",
  },
  "network.unsaved": { "data": "error", "when": "the roster could not be written down" },
  "machine.up": {
    "data": "machine, address, key, through",
    "when": "another one is connected, perhaps by way of a third",
  },
  "machine.dropped": {
    "data": "machine, method, error",
    "when": "it has told an actor here what it may not",
  },
  "machine.down": {
    "data": "machine, why, left",
    "when": "it left in order (left), or the connection is lost",
  },
  "machine.slow": {
    "data": "machine, ms, patience",
    "when": "its answers take longer than elections are timed for",
  },
  "machine.needed": {
    "data": "peer, error",
    "when": "this machine leaves, and the others could not take its voter out",
  },
  "machine.refused": {
    "data": "machine, name, error",
    "when": "a peer of it has no stand-in here, since somebody has its name",
  },
  "peer.up": { "data": "incarnation", "when": "it is ready" },
  "peer.down": { "data": "reason", "when": "its thread ended" },
  "peer.stopped": { "data": "by", "when": "another machine stopped it" },
  "peer.role": { "data": "role, epoch, tracker", "when": "one of the three changed" },
  "tracker.registered": {
    "data": "epoch, highest",
    "when": "the tracker has its names, and highest is the latest epoch that the name server knows",
  },
  "tracker.unregistered": {
    "data": "epoch, error",
    "when": "the name server has not taken them yet, and is asked again",
  },
  "catalogue.complete": { "data": "epoch, files", "when": "all peers have announced to a tracker" },
  "catalogue.removed": { "data": "epoch, gone", "when": "a dead one's files are out" },
  "file.completed": {
    "data": "name, size",
    "when": "a file that was still being written when it was downloaded: the rest of it came",
  },
  "file.outdated": {
    "data": "name, size",
    "when": "a file was changed where it came from just after it was downloaded: get it again",
  },
  "folder.updated": {
    "data": "folder, files, deleted",
    "when":
      "a folder that it follows has changed: so many files came, and went to the deleted files",
  },
  "file.left_out": {
    "data": "name, why",
    "when":
      "a file of a folder that it follows, or of a download that it went on with, did not come or was edited here; told once",
  },
  "files.scanned": {
    "data": "files, added, removed, refused",
    "when":
      "the folders that it shares were looked through: at the start, and when something in them changed",
  },
  "files.failed": {
    "data": "error",
    "when": "the folders that it shares could not be looked through",
  },
  "files.unwatched": {
    "data": "folder, error",
    "when":
      "the system does not tell of changes in that folder: it is looked through from time to time",
  },
  "file.refused": { "data": "name, why", "when": "it does not share that file; told once" },
  "file.withdrawn": { "data": "name, why", "when": "it shares that file no longer" },
  "files.too_many": {
    "data": "files, limit",
    "when":
      "it shares more files than a peer may announce: others find only the first ones; told once",
  },
  "files.hashing": {
    "data": "name, done, size, file, files",
    "when": "how far a scan is: bytes of this file, which of how many files",
  },
  "announce.failed": {
    "data": "error",
    "when": "the tracker did not take an announcement; it is repeated",
  },
  "download.progress": {
    "data": "id, name, fileId, size, done, rate, holders, sources, secondsLeft, note",
    "when":
      "at most every 100 ms; sources tells how fast each holder sends, note what it waits for",
  },
  "download.done": {
    "data": "id, name, fileId, path, size, from, resumed, reused, replaced, already, ms",
    "when":
      "a file has arrived whole; from tells how many bytes came from whom, resumed how many an earlier try had fetched, reused how many were copied from files here, replaced where its earlier version lies now, already that the file was there before",
  },
  "download.failed": {
    "data": "id, name, fileId, error",
    "when": "a download ended without the file",
  },
  "download.holder_lost": {
    "data": "id, name, fileId, holder, why, banned",
    "when": "a holder failed; others are asked",
  },
  "election.boot": {
    "data": "epoch, incarnation",
    "when": "it takes part from now on, with the epoch that its disk knows",
  },
  "election.prevote": {
    "data": "epoch, fails",
    "when":
      "it asks the others whether they would vote for it; no epoch begins yet. fails: how often it has asked in vain",
  },
  "election.prevote_grant": {
    "data": "epoch, candidate",
    "when": "it would vote for that candidate",
  },
  "election.yield": {
    "data": "epoch, to",
    "when": "it asks no longer, since a peer goes first that is before it in the order",
  },
  "election.candidate": {
    "data": "epoch, write",
    "when": "it begins a new epoch, votes for itself and asks all others for their votes",
  },
  "election.grant": {
    "data": "epoch, candidate, write, again",
    "when": "it votes for that candidate; again if it had said so before",
  },
  "election.deny": {
    "data": "epoch, request, candidate, why",
    "when": "it refuses a pre-vote or a vote; why tells the reason",
  },
  "election.cede": {
    "data": "epoch, to",
    "when": "a candidate gives its own vote to one that goes first",
  },
  "election.count": {
    "data": "epoch, from, votes, needed",
    "when": "a candidate got the vote of from",
  },
  "election.win": {
    "data": "epoch, tally, quorum",
    "when": "a candidate has the votes of a quorum: it is the tracker",
  },
  "election.stepdown": {
    "data": "epoch, role, why",
    "when":
      "it is candidate or tracker no longer: higher_epoch (there is a later election), timeout (too few votes came), tracker_found, lease_lost, resign, violation or config (the voters changed)",
  },
  "election.lease_gained": {
    "data": "epoch, until",
    "when": "a quorum answers the tracker: it may serve until then, ms on its own clock",
  },
  "election.lease_lost": {
    "data": "epoch, until",
    "when":
      "no quorum answered the tracker in time, so it steps down: others may have elected another by now. Voters are down or cut off, or the machine is too busy for the timers (troupe doctor measures that)",
  },
  "election.slept": {
    "data": "epoch, ms",
    "when":
      "a tracker finds the time of day ms ahead of its own clock, as after its machine slept: it has no lease until a quorum answers",
  },
  "election.lag": {
    "data": "ms, deadline",
    "when":
      "its event loop is late by about ms, so it waits that much longer for its tracker; 0 when it is in time again. Where many peers tell it the machine is too busy",
  },
  "election.adopt": {
    "data": "epoch, before, why",
    "when": "it heard of a later epoch, and takes it over",
  },
  "election.follow": { "data": "epoch, tracker", "when": "it follows that tracker" },
  "election.forget": {
    "data": "epoch, tracker, why",
    "when":
      "it follows that tracker no longer: timeout (it was silent), resigned, down (its thread ended), campaign (it stands itself)",
  },
  "election.resign": {
    "data": "epoch",
    "when": "a tracker leaves its office, since it was asked to or stops",
  },
  "election.persist": {
    "data": "epoch, votedFor, write",
    "when": "its epoch and vote are being written to disk, as write number write",
  },
  "election.persisted": { "data": "write", "when": "that write is done" },
  "election.persist_failed": { "data": "write, why", "when": "that write failed" },
  "election.disk": {
    "data": "error or ms",
    "when":
      "its record cannot be written, or a vote takes longer than the shortest timeout to write; without either, the disk is well again",
  },
  "election.stored": {
    "data": "epoch, votedFor",
    "when": "its record is safe on disk; what depends on it is sent next",
  },
  "election.served": {
    "data": "epoch, until, lapsed",
    "when":
      "a tracker serves no longer: it left its office, too few answered, or a new electorate has yet to; it served until until on its own clock, lapsed ms before at",
  },
  "election.register": { "data": "epoch", "when": "a tracker asks the name server for its name" },
  "election.unregister": { "data": "epoch", "when": "a former tracker gives its name back" },
  "election.learner": {
    "data": "why, detail",
    "when":
      "it may not vote: its record is missing, torn, foreign or newer, or it is not_in_electorate or removed",
  },
  "election.voter": { "data": "epoch", "when": "it may vote from now on" },
  "election.voters_missing": {
    "data": "epoch, missing (voter ids), spare",
    "when":
      "other voters than before have answered the tracker nothing for three seconds; spare more may be lost until there can be no tracker",
  },
  "election.config": {
    "data": "epoch, version, voters, before",
    "when": "it takes over another electorate",
  },
  "election.config_agreed": {
    "data": "epoch, version, voters",
    "when": "a quorum holds that electorate",
  },
  "election.config_kept": {
    "data": "kept, asked",
    "when": "the electorate on its disk is not the one of the options, and stays",
  },
  "election.config_refused": {
    "data": "change, why, missing",
    "when": "a change of the electorate was refused",
  },
  "election.config_dropped": {
    "data": "change",
    "when": "the tracker left its office before it had made that change",
  },
  "election.config_forced": {
    "data": "epoch, version, voters, before",
    "when": "cluster.forceVoters gave the peer another electorate",
  },
  "election.refused": { "data": "from", "when": "a message came that is none of an election" },
  "election.warning": {
    "data": "text",
    "when": "its options allow something that is seldom wanted",
  },
  "election.violation": {
    "data": "invariant, epoch, peers",
    "when": "two trackers in one epoch, or another thing that the rules exclude",
  },
  "election.stop": { "data": "", "when": "it takes part no longer" },
  "message.sent": {
    "data": "to, message, epoch, mid, (cause)",
    "when":
      "message is prevote, vote, heartbeat, each with its _reply, resign, config, announce or chunk; epoch is that of a message of an election",
  },
  "message.received": { "data": "from, mid", "when": "it is handled" },
  "message.dropped": {
    "data": "to, mid, why",
    "when":
      "a fault lost it: blocked, shut_out (by the receiver's end, which was blocked meanwhile), lost",
  },
  "fault.crash": { "data": "how", "when": "cluster.crash" },
  "fault.restart": { "data": "", "when": "cluster.restart" },
  "fault.registry": {
    "data": "",
    "when": "cluster.crashRegistry; cluster.faults.registry, which lasts",
  },
  "fault.partition": { "data": "groups, oneWay", "when": "cluster.faults.partition" },
  "fault.link": {
    "data": "from, to, delay, jitter, loss, duplication, reordering, blocked, held",
    "when": "cluster.faults.link",
  },
  "fault.pause": {
    "data": "asleep",
    "when": "cluster.faults.pause; on threads node.unresponsive follows after a second or more",
  },
  "fault.slow": { "data": "ms", "when": "cluster.faults.slow" },
  "fault.disk": { "data": "slow, failing, full, stalled", "when": "cluster.faults.disk" },
  "fault.clock": { "data": "rate, jump, skew", "when": "cluster.faults.clock" },
  "fault.tear": { "data": "", "when": "a peer lost its votes" },
  "fault.wipe": { "data": "", "when": "a peer lost its votes" },
  "fault.timers": { "data": "how", "when": "cluster.faults.timers" },
  "fault.resign": { "data": "", "when": "cluster.faults.resign" },
  "fault.undone": {
    "data": "id and verb of which",
    "when": "a fault that lasted is over: undone, or its peer ended",
  },
  "lab.fault": {
    "data": "id, planned, verb, peers, with, for",
    "when": "a fault was carried out, with the peers that it struck",
  },
  "lab.undone": { "data": "id", "when": "it was undone" },
  "lab.failed": { "data": "id, why", "when": "it could not be carried out" },
  "lab.work_failed": {
    "data": "id, work, peer, why",
    "when": "what a peer was asked to do it could not",
  },
};
