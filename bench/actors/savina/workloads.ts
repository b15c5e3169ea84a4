// Eight workloads in the shapes that the Savina suite describes (Imam and Sarkar, AGERE 2014). Each
// is written once, against an interface that every runtime implements.

/** A runtime's own reference to an actor. */
export type Ref = object;

// deno-lint-ignore no-explicit-any
export type Methods = Record<string, (argument: any) => unknown>;

/** Starts an actor. `ctx` is the runtime's own context. */
export type Init<A = void> = (ctx: object, argument: A) => Methods;

/** What actors do, as each runtime implements it. */
export interface Operations {
  /** Returns a function that spawns a child of `ctx`, and passes its ref to `then`. */
  define<A>(init: Init<A>): (ctx: object, argument: A, then: (ref: Ref) => void) => void;
  self(ctx: object): Ref;
  stop(ctx: object): void;
  tell(ref: Ref, method: string, argument?: unknown): void;
}

interface Workload {
  readonly title: string;
  /** The small size is for configurations in which a message costs many times as much. */
  readonly sizes: { readonly full: number; readonly small: number };
  /**
   * Returns the first actor, which gets the message `go`. The amounts that the actors pass to `done`
   * must add up to `size`. Actors share no other state, because they may run on different threads.
   */
  create(runtime: Operations, size: number, done: (amount: number) => void): Init;
}

export type Size = keyof Workload["sizes"];

/** A workload's name in `WORKLOADS`, and the size at which it runs. */
export interface Job {
  readonly name: string;
  readonly size: number;
}

/** Runs a workload once, and resolves with the sum of the amounts that its actors have done. */
export type Runner = () => Promise<number>;

interface Visitor {
  readonly color: number;
  readonly ref: Ref;
}

const [RING_MEMBERS, WORKERS, CHAMENEOS, BIG_MEMBERS] = [100, 50, 100, 120];

export const WORKLOADS: Readonly<Record<string, Workload>> = {
  pingPong: {
    title: "Ping-pong",
    sizes: { full: 60_000, small: 6_000 },
    create({ define, self, tell }, size, done) {
      const spawnPartner = define<void>(() => ({ ping: (sender: Ref) => tell(sender, "pong") }));
      return (ctx) => {
        let partner: Ref;
        let count = 0;
        const ping = (): void => tell(partner, "ping", self(ctx));
        return {
          go: () =>
            spawnPartner(ctx, undefined, (ref) => {
              partner = ref;
              ping();
            }),
          pong: () => ++count === size ? done(count) : ping(),
        };
      };
    },
  },

  ring: {
    title: "Thread ring",
    sizes: { full: 120_000, small: 12_000 },
    create({ define, tell }, size, done) {
      const spawnMember = define<number>(() => {
        let next: Ref;
        return {
          link: (ref: Ref) => void (next = ref),
          pass: (hops: number) => hops === size ? done(hops) : tell(next, "pass", hops + 1),
        };
      });
      return spawnAll(spawnMember, RING_MEMBERS, (refs) => {
        refs.forEach((ref, i) => tell(ref, "link", refs[(i + 1) % RING_MEMBERS]));
        tell(refs[0]!, "pass", 0);
      });
    },
  },

  counting: {
    title: "Counting",
    sizes: { full: 120_000, small: 12_000 },
    create({ define, tell }, size, done) {
      const spawnCounter = define<number>(() => {
        let count = 0;
        return { add: () => void count++, report: () => done(count) };
      });
      return spawnAll(spawnCounter, 1, ([counter]) => {
        for (let i = 0; i < size; i++) tell(counter!, "add");
        tell(counter!, "report");
      });
    },
  },

  forkJoin: {
    title: "Fork-join, throughput",
    sizes: { full: 120_000, small: 12_000 },
    create({ define, tell }, size, done) {
      const spawnWorker = define<number>(() => {
        let count = 0;
        return { work: () => void (++count === size / WORKERS && done(count)) };
      });
      return spawnAll(spawnWorker, WORKERS, (refs) => {
        for (let i = 0; i < size; i++) tell(refs[i % WORKERS]!, "work", i);
      });
    },
  },

  creation: {
    title: "Fork-join, creation",
    sizes: { full: 10_000, small: 1_000 },
    create({ define, stop, tell }, size, done) {
      const spawnWorker = define<void>((ctx) => ({
        work() {
          done(1);
          stop(ctx);
        },
      }));
      return (ctx) => ({
        go() {
          for (let i = 0; i < size; i++) spawnWorker(ctx, undefined, (ref) => tell(ref, "work"));
        },
      });
    },
  },

  fibonacci: {
    title: "Fibonacci",
    // Both are Fibonacci numbers.
    sizes: { full: 4_181, small: 377 },
    create({ define, self, stop, tell }, size, done) {
      const request = (ctx: object, n: number): void =>
        spawnNode(ctx, self(ctx), (ref) => tell(ref, "compute", n));
      const spawnNode = define<Ref>((ctx, parent) => {
        const reply = (value: number): void => {
          tell(parent, "add", value);
          stop(ctx);
        };
        return {
          compute(n: number) {
            if (n <= 2) return reply(1);
            request(ctx, n - 1);
            request(ctx, n - 2);
          },
          add: sumOf(2, reply),
        };
      });
      return (ctx) => ({ go: () => request(ctx, findFibonacciIndex(size)), add: done });
    },
  },

  chameneos: {
    title: "Chameneos",
    sizes: { full: 20_000, small: 2_000 },
    create({ define, self, tell }, size, done) {
      const spawnCreature = define<Visitor>((ctx, { color, ref: mall }) => {
        let meetings = 0;
        const visit = (): void => tell(mall, "visit", { color, ref: self(ctx) });
        const change = (next: number): void => {
          color = next;
          meetings++;
          visit();
        };
        return {
          visit,
          change,
          meet(other: Visitor) {
            const next = other.color === color ? color : 3 - color - other.color;
            tell(other.ref, "change", next);
            change(next);
          },
          leave: () => tell(mall, "count", meetings / 2),
        };
      });
      return (ctx) => {
        let waiting: Ref | undefined;
        let meetings = 0;
        return {
          go() {
            for (let i = 0; i < CHAMENEOS; i++) {
              spawnCreature(ctx, { color: i % 3, ref: self(ctx) }, (ref) => tell(ref, "visit"));
            }
          },
          visit(visitor: Visitor) {
            if (meetings === size) return tell(visitor.ref, "leave");
            if (waiting === undefined) return void (waiting = visitor.ref);
            tell(waiting, "meet", visitor);
            waiting = undefined;
            meetings++;
          },
          count: sumOf(CHAMENEOS, done),
        };
      };
    },
  },

  big: {
    title: "Big",
    sizes: { full: 72_000, small: 7_200 },
    create({ define, tell }, size, done) {
      const spawnMember = define<number>((_ctx, id) => {
        let members: Ref[];
        let [count, random] = [0, id + 1];
        const ping = (): void => {
          random = random * 48_271 % 2_147_483_647;
          tell(members[random % BIG_MEMBERS]!, "ping", id);
        };
        return {
          introduce: (refs: Ref[]) => void (members = refs),
          begin: ping,
          ping: (sender: number) => tell(members[sender]!, "pong"),
          pong: () => ++count === size / BIG_MEMBERS ? done(count) : ping(),
        };
      });
      return spawnAll(spawnMember, BIG_MEMBERS, (refs) => {
        for (const ref of refs) tell(ref, "introduce", refs);
        for (const ref of refs) tell(ref, "begin");
      });
    },
  },
};

/** Returns a first actor that spawns `count` numbered children, and passes their refs to `then`. */
function spawnAll(
  spawn: (ctx: object, number: number, then: (ref: Ref) => void) => void,
  count: number,
  then: (refs: Ref[]) => void,
): Init {
  const refs: Ref[] = [];
  const countStarted = sumOf(count, () => then(refs));
  return (ctx) => ({
    go() {
      for (let number = 0; number < count; number++) {
        spawn(ctx, number, (ref) => {
          refs[number] = ref;
          countStarted(1);
        });
      }
    },
  });
}

/** Returns the `n` whose Fibonacci number is `value`, by the inverse of Binet's formula. */
function findFibonacciIndex(value: number): number {
  return Math.round(Math.log(value * Math.sqrt(5)) / Math.log((1 + Math.sqrt(5)) / 2));
}

/** Returns a function that adds up `count` values, and passes the sum to `done`. */
function sumOf(count: number, done: (sum: number) => void): (value: number) => void {
  let sum = 0;
  return (value) => {
    sum += value;
    if (--count === 0) done(sum);
  };
}

/** Returns a function that adds up amounts, and calls `done` when their sum reaches `size`. */
export function whenReached(size: number, done: (sum: number) => void): (amount: number) => void {
  let sum = 0;
  return (amount) => {
    sum += amount;
    if (sum >= size) done(sum);
  };
}
