// A frozen sample of a paused queue with `reserved` and `holdAborted`. The group "busy" has an aborted
// attempt and a waiting job, and the group "quiet" has a waiting job. Never change this data.

export const SAMPLE_STATE = {
  "isPaused": true,
  "heldUntil": 0,
  "starts": [],
  "spending": [],
  "rotation": { "tag": 0, "weight": 1, "joined": 1, "shares": {} },
  "ages": [[1000000, 2]],
  "serial": 1000004,
  "groups": 2,
  "groupLimits": '{"concurrency":null}',
  "epoch": 1,
  "beacon": null,
};

export const SAMPLE_COLLECTIONS = {
  "tickets": [
    ['g"busy"000000lfls0000000200000002', {
      "job": "work",
      "position": "00000002",
      "idempotencyKey": "00000002",
      "due": 1000000,
      "group": "busy",
      "cost": 1,
      "key": "app/a",
    }],
    ['g"quiet"000000lfls0000000300000003', {
      "job": "work",
      "position": "00000003",
      "idempotencyKey": "00000003",
      "due": 1000000,
      "group": "quiet",
      "cost": 1,
      "key": "app/a",
    }],
  ],
  "groups": [
    ['g"busy"', {
      "starts": [],
      "heldUntil": 0,
      "finish": 1,
      "turn": { "id": "3ff0000000000000000000lflv", "tag": 1, "isSlow": false },
    }],
    ['g"quiet"', {
      "starts": [],
      "heldUntil": 0,
      "finish": 0,
      "turn": { "id": "3ff0000000000000000000lflw", "tag": 1, "isSlow": false, "isIdle": true },
    }],
  ],
  "turns": [["3ff0000000000000000000lflv", 'g"busy"']],
  "idleTurns": [["3ff0000000000000000000lflw", 'g"quiet"']],
  "places": [[1000002, {
    "ticket": {
      "job": "work",
      "position": "00000001",
      "idempotencyKey": "00000001",
      "due": 1000000,
      "group": "busy",
      "cost": 1,
      "key": "app/a",
    },
    "began": 1000000,
    "abortedAt": 1000000,
  }]],
};
