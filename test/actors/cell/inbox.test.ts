import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { asExitNotification, Inbox, type Message } from "../../../src/actors/cell/mailbox.ts";
import { Request } from "../../../src/actors/cell/request.ts";
import { KILLED, type MailboxOptions, type NodeId } from "../../../src/actors/mod.ts";

const [NEAR, FAR] = ["t1", "t2"] as NodeId[];
/** The credits of each sender to a mailbox that does not wait. */
const WINDOW = 4_096;
const timer = (): void => {};

function tell(method: string, cost = 1): Request {
  return Request.unpack({ kind: "tell", method, cost } as never, NEAR, Infinity);
}

function ask(id: number, node = NEAR, deadline = Infinity): Request {
  return Request.unpack({ kind: "ask", method: `ask ${id}`, id, cost: 1 } as never, node, deadline);
}

/** `grants` collects the nodes that receive credits. */
function createInbox(options?: MailboxOptions, grants: NodeId[] = []): Inbox {
  return new Inbox(options, { grant: ({ node }) => void grants.push(node) });
}

function offerAll(inbox: Inbox, ...requests: Request[]): string[] {
  return requests.map((request) => inbox.offer(request).kind);
}

/** Empties the inbox. A request is listed by its method. */
function drain(inbox: Inbox): (string | Message | undefined)[] {
  const messages = Array.from({ length: inbox.size }, () => inbox.take());
  assert.equal(inbox.take(), undefined);
  return messages.map((message) => message instanceof Request ? message.method : message);
}

describe("the order of an Inbox", () => {
  it("is the order of arrival for requests, callbacks and a draining stop", () => {
    const inbox = createInbox();
    const notification = asExitNotification(() => {});
    offerAll(inbox, tell("a"), ask(1));
    inbox.post(notification);
    inbox.post(tell("b"));
    inbox.endAfterAll(KILLED);
    assert.deepEqual(inbox.requests.map(({ method }) => method), ["a", "ask 1", "b"]);
    assert.equal(inbox.countTells(), 2);
    assert.equal(notification.isExitNotification, true);
    assert.deepEqual(drain(inbox), ["a", "ask 1", notification, "b", { end: KILLED, last: true }]);
    assert.deepEqual([inbox.countTells(), inbox.next], [0, undefined]);
  });

  it("puts urgent stops first", () => {
    const inbox = createInbox();
    inbox.post(timer);
    assert.equal(inbox.next, timer);
    inbox.end(KILLED);
    inbox.end(KILLED, true);
    assert.equal(inbox.next, undefined);
    assert.deepEqual(drain(inbox), [{ end: KILLED }, { end: KILLED, last: true }, timer]);
  });

  it("puts the messages from init first, and still finds the asks that it moved", () => {
    const inbox = createInbox();
    offerAll(inbox, ask(1), ask(2), ask(3), ask(4));
    inbox.withdraw(NEAR, 1);
    for (const method of ["a", "b"]) {
      inbox.offer(tell(method));
      inbox.markLastAsInitial();
    }
    inbox.putInitialFirst();
    inbox.withdraw(NEAR, 3);
    assert.deepEqual(drain(inbox), ["a", "b", "ask 2", "ask 4"]);
  });
});

describe("the capacity of an Inbox", () => {
  const policies = [
    { overflow: undefined, offers: ["refused", "refused"], kept: ["a", "b"], dropped: 2 },
    { overflow: "drop_newest", offers: ["refused", "refused"], kept: ["a", "b"], dropped: 2 },
    { overflow: "drop_oldest", offers: ["dropped", "refused"], kept: ["b", "c"], dropped: 2 },
    { overflow: "stop", offers: ["stop", "refused"], kept: ["a", "b"], dropped: 1 },
    { overflow: "wait", offers: ["taken", "taken"], kept: ["a", "b", "c", "ask 1"], dropped: 0 },
  ] as const;

  for (const { overflow, offers, kept, dropped } of policies) {
    it(`applies ${overflow ?? "the default policy"}, and spares posted messages`, () => {
      const inbox = createInbox({ capacity: 2, overflow });
      inbox.post(timer);
      inbox.post(tell("posted"));
      assert.deepEqual(offerAll(inbox, tell("a"), tell("b")), ["taken", "taken"]);
      assert.deepEqual(offerAll(inbox, tell("c"), ask(1)), offers);
      assert.deepEqual(drain(inbox), [timer, "posted", ...kept]);
      inbox.offer(tell("later"));
      assert.deepEqual(inbox.state, { size: 1, capacity: 2, peak: kept.length, dropped });
      assert.equal(inbox.capacity, 2);
    });
  }

  it("stays the same after messages are taken or withdrawn", () => {
    const withdraw = (inbox: Inbox) => inbox.withdraw(NEAR, 1);
    for (const remove of [drain, withdraw]) {
      for (const add of ["offer", "post"] as const) {
        const inbox = createInbox({ capacity: 1 });
        inbox[add](ask(1));
        remove(inbox);
        assert.deepEqual(offerAll(inbox, tell("a"), tell("b")), ["taken", "refused"]);
      }
    }
  });
});

describe("removal from an Inbox", () => {
  it("withdraws only the given node's ask, and reports whether the ask was first", () => {
    const inbox = createInbox();
    const found: unknown[] = [];
    inbox.offer(ask(1));
    inbox.post(timer);
    offerAll(inbox, ask(1, FAR), ask(2));
    for (const node of [FAR, NEAR]) {
      assert.ok(inbox.withdraw(node, 1, ({ origin }, wasFirst) => found.push([origin, wasFirst])));
    }
    assert.deepEqual(found, [[FAR, false], [NEAR, true]]);
    assert.deepEqual(drain(inbox), [timer, "ask 2"]);
  });

  for (const [running, deadline] of [["with", 1], ["without", Infinity]] as const) {
    it(`reports the first of the asks among tells, behind an ask ${running} a deadline`, () => {
      const inbox = createInbox();
      inbox.offer(ask(1, NEAR, deadline));
      for (const id of [2, 3, 4, 5]) offerAll(inbox, tell("note"), ask(id, NEAR, 1));
      inbox.withdraw(NEAR, 5);
      inbox.take();
      offerAll(inbox, ask(6, NEAR, 1));
      const found: boolean[] = [];
      for (const id of [3, 2, 4, 6]) inbox.withdraw(NEAR, id, (_, isFirst) => found.push(isFirst));
      const skipsTells = deadline !== Infinity;
      assert.deepEqual(found, [false, skipsTells, skipsTells, skipsTells]);
    });
  }

  it("finds the asks that arrive after a withdrawal, but no ask that has left", () => {
    const inbox = createInbox({ capacity: 3, overflow: "drop_oldest" });
    assert.equal(inbox.withdraw(NEAR, 1), false);
    offerAll(inbox, ask(1), ask(2), ask(3));
    inbox.withdraw(NEAR, 1);
    inbox.take();
    inbox.post(ask(4));
    offerAll(inbox, ask(5), tell("a"), tell("evicts ask 3"));
    assert.deepEqual([0, 1, 2, 3, 4, 5].filter((id) => inbox.withdraw(NEAR, id)), [4, 5]);
    assert.deepEqual(drain(inbox), ["a", "evicts ask 3"]);
  });

  it("takes the selected requests, but no callback", () => {
    const inbox = createInbox();
    inbox.post(timer);
    offerAll(inbox, tell("a"), tell("kept"), tell("b"));
    const taken = inbox.takeRequests(({ method }) => method !== "kept");
    assert.deepEqual(taken.map(({ method }) => method), ["a", "b"]);
    assert.deepEqual(drain(inbox), [timer, "kept"]);
  });
});

describe("the credits of an Inbox", () => {
  const POLL = { least: 1, sent: 0 } as never;
  const removals = {
    taken: (inbox: Inbox) => inbox.take(),
    selected: (inbox: Inbox) => inbox.takeRequests(() => true),
    evicted: (inbox: Inbox) => inbox.offer(tell("small")),
  };

  for (const [how, remove] of Object.entries(removals)) {
    it(`return to a waiting sender when its message is ${how}`, () => {
      const grants: NodeId[] = [];
      const inbox = createInbox({ capacity: 1, overflow: "drop_oldest" }, grants);
      inbox.offer(tell("large", WINDOW));
      inbox.poll(NEAR, POLL);
      assert.deepEqual([inbox.isOutOfCredits(NEAR), grants], [true, []]);
      remove(inbox);
      assert.deepEqual([inbox.isOutOfCredits(NEAR), grants], [false, [NEAR]]);
    });
  }

  it("are used by a message that evicts another, but not by a rejected message", () => {
    for (const overflow of ["drop_oldest", "drop_newest"] as const) {
      const inbox = createInbox({ capacity: 1, overflow });
      offerAll(inbox, tell("small"), tell("large", WINDOW));
      assert.equal(inbox.isOutOfCredits(NEAR), overflow === "drop_oldest");
    }
  });

  it("stay in use while a proxy retains them, unless the request was posted", () => {
    for (const add of ["offer", "post"] as const) {
      const inbox = createInbox({ capacity: 1, overflow: "wait" });
      inbox[add](tell("a"));
      const release = inbox.retainCredits(inbox.take() as Request);
      assert.equal(inbox.isOutOfCredits(NEAR), add === "offer");
      release();
      assert.equal(inbox.isOutOfCredits(NEAR), false);
    }
  });

  it("are not granted after close(), which returns the senders that still wait", () => {
    const grants: NodeId[] = [];
    const inbox = createInbox({ capacity: 2, overflow: "wait" }, grants);
    offerAll(inbox, ask(1), ask(2), ask(1, FAR));
    for (const node of [NEAR, FAR]) inbox.poll(node, POLL);
    inbox.forget(FAR);
    assert.deepEqual(inbox.close(), [NEAR]);
    inbox.take();
    assert.deepEqual(grants, []);
  });
});
