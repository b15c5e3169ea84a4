// A queue as release 0.1.0 has stored it. Do not change it: every later release must run these jobs.
// The queue "mail" has a concurrency of 2, and its jobs have no group. The job of the key "a" was
// running, the key "b" had not yet received its offer, and the jobs of the key "c" were waiting.

/** The name, key, value and alarm of each row. */
export const SAMPLE_STATE = [["mail", "queue", {
  "isPaused": false,
  "heldUntil": 0,
  "starts": [],
  "spending": [],
  "rotation": {
    "tag": 1,
    "weight": 1,
    "joined": 2,
    "shares": { "mailer/deliver": { "groups": 1, "next": 3 } },
  },
  "ages": [[1600000001888, 1], [1600000001889, 2]],
  "serial": 1000005,
  "groups": 3,
  "groupLimits": '{"concurrency":null}',
  "epoch": 1,
  "beacon": 1600000061455,
}, 1600000002909]];

/** The name, key, collection, ID and value of each entry. */
export const SAMPLE_ENTRIES = [
  ["/jobs/mailer", "a", "jobs/deliver", "05000174876e848900000000000001", {
    "idempotencyKey": "07e55e95e5eb2cad61fad93f-1",
    "input": { "name": "running", "ms": 2000 },
    "cost": 1,
  }],
  ["/jobs/mailer", "a", "schedule", "018000000000000000", {
    "started": 1,
    "wake": 1600000001361,
    "queues": [{
      "name": "deliver",
      "waiting": 0,
      "next": null,
      "begun": [{
        "position": "05000174876e848900000000000001",
        "idempotencyKey": "07e55e95e5eb2cad61fad93f-1",
        "attempts": 0,
        "error": null,
        "at": 8000000000000000,
        "queuedAt": 1600000001361,
      }],
    }, {
      "name": "deliver\n",
      "waiting": 1,
      "next": "031c6bf52634000000000000000000",
      "begun": [],
      "lane": { "name": "deliver", "queue": "mail", "count": 1 },
    }],
  }],
  ["/jobs/mailer", "b", "jobs/deliver", "05000174876e85af00000000000001", {
    "idempotencyKey": "67942a18ac64dcefa8963ffc-1",
    "input": { "name": "offered" },
    "cost": 1,
  }],
  ["/jobs/mailer", "b", "schedule", "018000000000000000", {
    "started": 1,
    "wake": null,
    "queues": [{
      "name": "deliver\n",
      "waiting": 1,
      "next": "031c6bf52634000000000000000000",
      "begun": [],
      "lane": { "name": "deliver", "queue": "mail", "count": 1 },
    }],
  }],
  ["mail", "queue", "groups", "026b226d61696c65722f6122", {
    "starts": [],
    "heldUntil": 0,
    "finish": 1,
  }],
  ["mail", "queue", "places", "0180000000000f4242", {
    "ticket": {
      "job": "deliver",
      "position": "05000174876e848900000000000001",
      "idempotencyKey": "07e55e95e5eb2cad61fad93f-1",
      "due": 1600000001161,
      "cost": 1,
      "timeout": 300000,
      "key": "mailer/a",
    },
    "began": 1600000001386,
  }],
  ["mail", "queue", "places", "0180000000000f4244", {
    "ticket": {
      "job": "deliver",
      "position": "05000174876e85af00000000000001",
      "idempotencyKey": "67942a18ac64dcefa8963ffc-1",
      "due": 1600000001455,
      "cost": 1,
      "timeout": 300000,
      "key": "mailer/b",
    },
  }],
  ["mail", "queue", "groups", "026b226d61696c65722f6222", {
    "starts": [],
    "heldUntil": 0,
    "finish": 2,
  }],
  ["/jobs/mailer", "c", "jobs/deliver", "05000174876e876000000000000001", {
    "idempotencyKey": "36801f24ddb0aac366c8b38b-1",
    "input": { "name": "first" },
    "cost": 1,
  }],
  ["/jobs/mailer", "c", "jobs/deliver", "05000174876e876100000000000002", {
    "idempotencyKey": "36801f24ddb0aac366c8b38b-2",
    "id": "second",
    "input": { "name": "second" },
    "cost": 1,
  }],
  ["/jobs/mailer", "c", "jobs/deliver", "05000174876e876100000000000003", {
    "idempotencyKey": "36801f24ddb0aac366c8b38b-3",
    "input": { "name": "third" },
    "cost": 1,
  }],
  ["/jobs/mailer", "c", "queuedIds/deliver", "027365636f6e64", {
    "begun": [],
    "waiting": {
      "job": "deliver",
      "position": "05000174876e876100000000000002",
      "idempotencyKey": "36801f24ddb0aac366c8b38b-2",
      "due": 1600000001889,
      "cost": 1,
      "timeout": 300000,
    },
  }],
  ["/jobs/mailer", "c", "schedule", "018000000000000000", {
    "started": 3,
    "wake": null,
    "queues": [{
      "name": "deliver\n",
      "waiting": 3,
      "next": "031c6bf52634000000000000000000",
      "begun": [],
      "lane": { "name": "deliver", "queue": "mail", "count": 3 },
    }],
  }],
  [
    "mail",
    "queue",
    "tickets",
    "026b226d61696c65722f632230306b6631326f756f7730303030303030313336383031663234646462306161633336366338623338622d31",
    {
      "job": "deliver",
      "position": "05000174876e876000000000000001",
      "idempotencyKey": "36801f24ddb0aac366c8b38b-1",
      "due": 1600000001888,
      "cost": 1,
      "timeout": 300000,
      "key": "mailer/c",
    },
  ],
  [
    "mail",
    "queue",
    "tickets",
    "026b226d61696c65722f632230306b6631326f756f7830303030303030323336383031663234646462306161633336366338623338622d32",
    {
      "job": "deliver",
      "position": "05000174876e876100000000000002",
      "idempotencyKey": "36801f24ddb0aac366c8b38b-2",
      "due": 1600000001889,
      "cost": 1,
      "timeout": 300000,
      "key": "mailer/c",
    },
  ],
  [
    "mail",
    "queue",
    "tickets",
    "026b226d61696c65722f632230306b6631326f756f7830303030303030333336383031663234646462306161633336366338623338622d33",
    {
      "job": "deliver",
      "position": "05000174876e876100000000000003",
      "idempotencyKey": "36801f24ddb0aac366c8b38b-3",
      "due": 1600000001889,
      "cost": 1,
      "timeout": 300000,
      "key": "mailer/c",
    },
  ],
  [
    "mail",
    "queue",
    "turns",
    "02343030303030303030303030303030303030303030306c666c78",
    'k"mailer/c"',
  ],
  ["mail", "queue", "groups", "026b226d61696c65722f6322", {
    "starts": [],
    "heldUntil": 0,
    "finish": 0,
    "turn": {
      "id": "4000000000000000000000lflx",
      "tag": 2,
      "isSlow": false,
      "share": "mailer/deliver",
    },
  }],
];

/** The name, key, status, due time and body of each message. */
export const SAMPLE_MESSAGES = [
  ["/jobs/mailer", "a", "delayed", 1600000001361, {}],
  ["mail", "queue", "delayed", 1600000061463, { "method": "beacon", "args": [] }],
];
