import type { VerifyOptions } from "../../../../src/lab/election/model/mod.ts";

/** A small change that makes the election wrong. */
export interface Mutant {
  readonly name: string;
  /** File of src/distributed/election, the text there (however it is indented), and what it becomes. */
  readonly changes: readonly (readonly [file: string, from: string, to: string])[];
  /**
   * Bounds in which the model checker finds it; test/lab/election/model/ or `nightly` prove the
   * election itself in them, or in wider ones. Undefined: it takes time or luck, and random runs
   * find it.
   */
  readonly model?: VerifyOptions;
  /** The first seed that is tried, where it takes thousands. */
  readonly from?: number;
}

const THREE: VerifyOptions = { peers: 3, epochs: 1 };
const RESTART: VerifyOptions = { peers: 3, epochs: 1, restarts: 1 };

const CEDE_ANY: Mutant["changes"] = [
  ["rules/votes", `if (role !== "candidate") return "sealed";`, ""],
  ["rules/votes", `return role === "candidate" && votedFor`, "return votedFor"],
];

/** A tracker changes voters without asking who is there, which would hide what else is wrong. */
const BLIND: Mutant["changes"] = [[
  "rules/membership",
  "const missing = done ? [] : findVotersBlockingChange(s, change, now);",
  "const missing: string[] = [];",
]];

/**
 * A stands for epoch 1, B for epoch 2, and nobody else: whatever others could do costs nothing but
 * states.
 */
const IN_TURN: Mutant["changes"] = [[
  "rules/prevote",
  "if (hasQuorum(draft.s) &&",
  `if ("AB"[draft.s.epoch] === draft.s.settings.peerId && hasQuorum(draft.s) &&`,
]];

/** Every change of a tracker's lag renews its grace. The random elections cannot find this bug. */
export const UNLIMITED_GRACE: Mutant = {
  name: "unlimited grace",
  changes: [[
    "rules/step_down",
    "return lastRoundAt(state) < catchUpLimit(state);",
    "return true;",
  ]],
};

/** Broken on purpose, one rule each: every one must be found. */
export const MUTANTS: readonly Mutant[] = [
  {
    name: "cede from any role",
    changes: [...CEDE_ANY, ["rules/votes", `if (role === "tracker") return "is_tracker";`, ""]],
    model: THREE,
  },
  { name: "cede unless tracker", changes: CEDE_ANY, model: THREE },
  {
    name: "cede without withdrawing",
    changes: [[
      "rules/votes",
      `s.role = "follower"; s.tally = []; s.votedFor = from;`,
      "s.votedFor = from;",
    ]],
    model: THREE,
  },
  {
    name: "integer tally",
    changes: [[
      "config",
      "!isVoter(config, peer) || tally.includes(peer) ?",
      "!isVoter(config, peer) ?",
    ]],
    // Its tally grows for ever, and the model has an end only where a peer has.
  },
  {
    name: "vote cleared on step-down",
    changes: [[
      "rules/roles",
      `emit(draft, { kind: "stepdown", epoch, role, why });`,
      `emit(draft, { kind: "stepdown", epoch, role, why }); s.votedFor = undefined;`,
    ]],
    model: THREE,
  },
  {
    name: "vote cleared on follow",
    changes: [["rules/follower", "s.tracker = from;", "s.tracker = from; s.votedFor = undefined;"]],
    model: THREE,
  },
  {
    name: "reply before fsync",
    changes: [[
      "draft",
      `draft.effects.push({ kind: "persist", write, record: toDurableRecord(s), then });`,
      `for (const { to, message } of then) send(draft, to, message); draft.effects.push({ kind: "persist", write, record: toDurableRecord(s), then: [] });`,
    ]],
    model: RESTART,
  },
  {
    name: "self-vote counted before it is durable",
    changes: [[
      "rules/candidate",
      "broadcast(draft, vote(s));",
      "broadcast(draft, vote(s)); countVote(draft, s.settings.peerId);",
    ]],
    model: RESTART,
  },
  {
    name: "quorum of the peers seen",
    changes: [
      [
        "config",
        "hasQuorum({ settings, config, tally }",
        "hasQuorum({ settings, tally, learners }",
      ],
      [
        "config",
        "tally.length >= quorumOf(settings, config)",
        "tally.length > (1 + learners.length) / 2",
      ],
      [
        "step",
        'switch (message.kind) { case "PREVOTE":',
        'if (!draft.s.learners.includes(from)) draft.s.learners = [...draft.s.learners, from]; switch (message.kind) { case "PREVOTE":',
      ],
    ],
    model: THREE,
  },
  {
    name: "a wiped peer starts as if it had never run",
    changes: [[
      "rules/boot",
      `s.lost = true; return becomeLearner(draft, disk.kind, describeUnreadableRecord(disk));`,
      `disk = { kind: "ok", record: { epoch: 0, votedFor: undefined, config: s.config, incarnation: 0 } };`,
    ]],
    model: { peers: 3, epochs: 1, wipes: 1 },
  },
  {
    name: "lease from receive time",
    changes: [[
      "rules/tracker",
      "addAck(s, from, message.seq);",
      "addAck({ ...s, sent: s.sent.map(() => now) }, from, message.seq);",
    ]],
  },
  {
    name: "no boot stickiness",
    changes: [["rules/boot", "s.lastHeard = isFirstStart ? NEVER : now;", "s.lastHeard = NEVER;"]],
    model: { peers: 3, epochs: 2, restarts: 1, leases: true },
    from: 13_700,
  },
  {
    name: "no stickiness",
    changes: [
      [
        "lease",
        `return state.role === "tracker" ? isServing(state, now) : isPromised(state, now);`,
        "return false;",
      ],
      ["rules/votes", `return isPromised(state, now) ? "lease" : "grant";`, `return "grant";`],
    ],
  },
  {
    name: "no check-quorum",
    changes: [[
      "rules/tracker",
      "if (now < stepDownAt(s)) {",
      "if (true) {",
    ]],
  },
  {
    name: "name registered by a loser",
    changes: [[
      "rules/candidate",
      "broadcast(draft, vote(s));",
      `broadcast(draft, vote(s)); draft.effects.push({ kind: "register", epoch: s.epoch });`,
    ]],
  },
  {
    name: "lease of who lost its votes",
    changes: [[
      "step",
      "if (!countsForVoter(message)) return;",
      `if (!countsForVoter(message) && message.kind !== "HB_R") return;`,
    ], [
      "rules/tracker",
      "recordStoredConfig(draft, from, {",
      "if (message.incarnation > 0) recordStoredConfig(draft, from, {",
    ]],
    model: { peers: 3, epochs: 2, wipes: 1, leases: true },
  },
  {
    name: "electorate held by who lost its votes",
    changes: [...BLIND, ...IN_TURN, [
      "step",
      "if (!countsForVoter(message)) return;",
      `if (!countsForVoter(message) && message.kind !== "HB_R") return;`,
    ], [
      "rules/tracker",
      "const { acks, ackBase } = addAck(s, from, message.seq);",
      "const { acks, ackBase } = message.incarnation > 0 ? addAck(s, from, message.seq) : s;",
    ]],
    model: { peers: 3, epochs: 2, wipes: 1, changes: 2 },
  },
  {
    name: "a learner that restarts forgets what it promised",
    changes: [...BLIND, [
      "rules/boot",
      `return becomeLearner(draft, "not_in_electorate", config.voters.join(", "));`,
      `s.lastHeard = NEVER; return becomeLearner(draft, "not_in_electorate", config.voters.join(", "));`,
    ]],
    model: { peers: 2, newcomers: 1, epochs: 2, restarts: 1, changes: 1 },
  },
];
