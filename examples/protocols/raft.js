// A key-value store on Raft, after Ongaro and Ousterhout, "In Search of an Understandable Consensus
// Algorithm". It has no snapshots or membership changes. raft.yaml lists the values of `params.bug`.

import assert from "node:assert/strict";
import { actor, child, fromModule, refuse, supervisor } from "troupe";
import { assertLinearizable, uniform } from "troupe/testing";

const NAMES = ["s1", "s2", "s3"];
const MAJORITY = 2;
const HEARTBEAT_MS = 50;
/** An election timeout is between this time and twice this time. */
const ELECTION_MS = 100;
const CLIENT_TIMEOUT_MS = 100;

export const server = actor(async (ctx, { name, folder, bug }) => {
  const disk = await ctx.store(`${folder}/${name}.json`, { term: 0, votedFor: null, log: [] });
  let { term, votedFor, log } = disk.value;
  if (bug === "forgotten-vote") votedFor = null;
  let role = "follower";
  /** The number of entries that are committed, and applied to `values`. */
  let commit = 0;
  const values = new Map();
  /** The clients that wait for an entry, by its index. Indexes start at 1. */
  const waiting = new Map();
  let votes, nextIndex, matchIndex, timer;

  const others = NAMES.filter((other) => other !== name);
  const tell = (other) => ctx.registry.via(other).tell;
  const termAt = (index) => log[index - 1]?.term ?? 0;
  const report = () => ctx.emit("state", { term, role, commit, log: log.map(({ term }) => term) });

  async function save() {
    await disk.set({ term, votedFor, log });
    report();
  }

  function resetTimer() {
    timer?.[Symbol.dispose]();
    timer = role === "leader"
      ? ctx.after(HEARTBEAT_MS, broadcast)
      : ctx.after(ELECTION_MS * (1 + ctx.random.next()), startElection);
  }

  async function observeTerm(seen) {
    if (seen <= term) return;
    const wasLeader = role === "leader";
    [term, votedFor, role] = [seen, null, "follower"];
    // The next leader may commit these entries, or overwrite them.
    for (const resolve of waiting.values()) resolve({ isOutcomeUnknown: true });
    waiting.clear();
    if (wasLeader) resetTimer();
    await save();
  }

  async function startElection() {
    [term, votedFor, role, votes] = [term + 1, name, "candidate", new Set([name])];
    await save();
    resetTimer();
    const request = { from: name, term, lastIndex: log.length, lastTerm: termAt(log.length) };
    for (const other of others) tell(other).requestVote(request);
  }

  /** Sends a follower its next entry, or a heartbeat if it has all entries. */
  function replicate(other) {
    const prevIndex = nextIndex[other] - 1;
    const [prevTerm, entry] = [termAt(prevIndex), log[prevIndex]];
    tell(other).append({ from: name, term, prevIndex, prevTerm, entry, commit });
  }

  function broadcast() {
    others.forEach(replicate);
    resetTimer();
  }

  async function propose(command, resolve) {
    if (role !== "leader") return resolve({ isOutcomeUnknown: false });
    log = [...log, { term, ...command }];
    waiting.set(log.length, resolve);
    await save();
    broadcast();
  }

  function commitUpTo(index) {
    if (index <= commit) return;
    while (commit < index) {
      const { key, value } = log[commit++];
      if (value !== undefined) values.set(key, value);
      waiting.get(commit)?.({ isDone: true, value: values.get(key) ?? null });
      waiting.delete(commit);
    }
    report();
  }

  report();
  resetTimer();

  return {
    async requestVote({ from, term: theirs, lastIndex, lastTerm }) {
      await observeTerm(theirs);
      const ownTerm = bug === "longest-log" ? lastTerm : termAt(log.length);
      const isUpToDate = lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= log.length);
      if (theirs < term || (votedFor ?? from) !== from || !isUpToDate) return;
      votedFor = from;
      await save();
      resetTimer();
      tell(from).vote({ from: name, term });
    },
    async vote({ from, term: theirs }) {
      if (role !== "candidate" || theirs !== term || votes.add(from).size < MAJORITY) return;
      role = "leader";
      nextIndex = Object.fromEntries(others.map((other) => [other, log.length + 1]));
      matchIndex = Object.fromEntries(others.map((other) => [other, 0]));
      // An empty entry of the new term commits the entries of earlier terms.
      await propose({}, () => {});
    },
    async append({ from, term: theirs, prevIndex, prevTerm, entry, commit: leaderCommit }) {
      await observeTerm(theirs);
      const reply = (isMatch, index) => tell(from).appended({ from: name, term, isMatch, index });
      if (theirs < term) return reply(false, 0);
      role = "follower";
      resetTimer();
      if (termAt(prevIndex) !== prevTerm) return reply(false, Math.min(prevIndex - 1, log.length));
      if (entry && termAt(prevIndex + 1) !== entry.term) {
        log = [...log.slice(0, prevIndex), entry];
        await save();
      }
      const index = entry ? prevIndex + 1 : prevIndex;
      commitUpTo(Math.min(leaderCommit, index));
      reply(true, index);
    },
    async appended({ from, term: theirs, isMatch, index }) {
      await observeTerm(theirs);
      if (role !== "leader" || theirs !== term) return;
      const before = nextIndex[from];
      if (isMatch) matchIndex[from] = Math.max(matchIndex[from], index);
      nextIndex[from] = Math.max(matchIndex[from], index) + 1;
      const stored = [log.length, ...Object.values(matchIndex)].sort((a, b) => b - a)[MAJORITY - 1];
      // An entry of an earlier term can still be overwritten, although a majority stores it.
      if (termAt(stored) === term || bug === "figure-8") commitUpTo(stored);
      if (nextIndex[from] !== before && nextIndex[from] <= log.length) replicate(from);
    },
    /** Writes `value`, if there is one, and returns the key's value. Reads use the log too. */
    async request(key, value) {
      const isLocal = bug === "local-read" && role === "leader" && value === undefined;
      if (isLocal) return values.get(key) ?? null;
      // This method interleaves with the others, so it leaves the log to a callback, which does not.
      const result = await new Promise((done) => ctx.after(0, () => propose({ key, value }, done)));
      return result.isDone ? result.value : refuse("not the leader", result);
    },
  };
}, { interleaving: ["request"] });

export function root({ params: { bug }, folder }) {
  const start = fromModule(new URL(import.meta.url), "server");
  const toChild = (name) =>
    child({ id: name, name, start, args: { name, folder, bug }, placement: "thread" });
  return supervisor({ intensity: 1_000 }, NAMES.map(toChild));
}

export const options = { latency: uniform(1, 5) };

/** A client turns to the next server after a failure. It never repeats a request. */
function createClient({ registry }, guess) {
  function request(key, value) {
    const server = registry.via(NAMES[guess % NAMES.length]).with({ timeout: CLIENT_TIMEOUT_MS });
    return server.ask.request(key, value).catch((error) => {
      guess++;
      throw error;
    });
  }
  return { ask: { get: request, put: request } };
}

export function work(run) {
  const pickKey = (random) => random.next() < 0.5 ? "x" : "y";
  return run.workload({
    clients: [createClient(run, 0), createClient(run, 1)],
    operations: {
      get: (random) => [pickKey(random)],
      put: (random) => [pickKey(random), random.below(1_000)],
    },
    pause: 150,
  });
}

/** The model of one key. Each operation returns the next state and the expected reply. */
const model = {
  initial: null,
  operations: {
    get: (state) => ({ state, answer: state }),
    put: (_state, _key, value) => ({ state: value, answer: value }),
  },
  key: (key) => key,
};

export const checks = {
  linearizable: (run) => assertLinearizable(run.history.operations, model),
  recovers: (run) =>
    Promise.any(NAMES.map((_, i) => {
      const client = run.history.client("check", createClient(run, i));
      return client.put("x", i).then(() => client.get("x"));
    })),
};

const listLeaders = (states) => Object.entries(states).filter(([, { role }]) => role === "leader");
const startsWith = (log, prefix) => prefix.every((term, i) => log[i] === term);

// The properties of the paper's Figure 3. A state's `log` has only the term of each entry, because
// an index and a term identify an entry.
export const invariants = {
  electionSafety(states, leaders) {
    for (const [name, { term }] of listLeaders(states)) {
      leaders[term] ??= name;
      assert.ok(leaders[term] === name, `${leaders[term]} and ${name} both lead term ${term}`);
    }
  },
  leaderAppendOnly(states, logs) {
    for (const [name, { term, log }] of listLeaders(states)) {
      assert.ok(startsWith(log, logs[`${name} ${term}`] ?? []), `${name} changed its own log`);
      logs[`${name} ${term}`] = log;
    }
  },
  logMatching: (states) =>
    Object.values(states).every(({ log: a }, _, all) =>
      all.every(({ log: b }) =>
        startsWith(a, b.slice(0, b.findLastIndex((t, i) => t === a[i]) + 1))
      )
    ),
  leaderCompleteness(states, committed) {
    for (const { term, log, commit } of Object.values(states)) {
      if (commit > (committed[term]?.length ?? 0)) committed[term] = log.slice(0, commit);
    }
    for (const [name, { term, log }] of listLeaders(states)) {
      for (const [earlier, entries] of Object.entries(committed)) {
        const isComplete = Number(earlier) >= term || startsWith(log, entries);
        assert.ok(isComplete, `${name} leads term ${term} without a commit of term ${earlier}`);
      }
    }
  },
  stateMachineSafety(states, applied) {
    for (const [name, { log, commit }] of Object.entries(states)) {
      const index = log.slice(0, commit).findIndex((term, i) => (applied[i] ??= term) !== term);
      assert.ok(index < 0, `${name} applied a different entry ${index + 1}`);
    }
  },
};
