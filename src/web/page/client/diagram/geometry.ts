// The geometry of the cluster diagram: the positions of the peers on the ring, and of the walls
// that depict partitions. Coordinates are in a square of 1000 by 1000 units.

import type { Frame } from "../../history/frame.ts";

export type Point = readonly [x: number, y: number];

/** The visible part of the coordinate square, used as the SVG `viewBox`. */
export const VIEW_BOX = { x: 56, y: 52, size: 888 };
export const CENTER: Point = [500, 500];

/** Converts diagram coordinates to the CSS properties `--x` and `--y` that position an overlay. */
export function getOverlayStyle([x, y]: Point): Record<string, string> {
  const part = (units: number): string => `${(100 * units / VIEW_BOX.size).toFixed(2)}%`;
  return { "--x": part(x - VIEW_BOX.x), "--y": part(y - VIEW_BOX.y) };
}

/**
 * The dimensions of the cluster diagram for `count` peers. `ring` is the radius of the circle on
 * which the peers sit. `follower`, `tracker` and `candidate` are the radii of the disc of a peer in
 * that role. `timerRing` is the radius of the arc that shows a peer's election timeout.
 */
export interface RingSizes {
  readonly count: number;
  readonly ring: number;
  readonly follower: number;
  readonly timerRing: number;
  readonly tracker: number;
  readonly candidate: number;
  /** The scale factor for line widths: 1 for small clusters, and less for large clusters. */
  readonly weight: number;
  /** Whether the cluster has too many peers to show their names and a row of vote slots. */
  readonly isCrowd: boolean;
}

const DEFAULT_RADII = { ring: 338, follower: 64, timerRing: 90, tracker: 88, candidate: 142 };
const SMALL_SCREEN_RADII = {
  ring: 326,
  follower: 78,
  timerRing: 106,
  tracker: 100,
  candidate: 158,
};

/** @param isSmall whether the diagram is displayed small, so that the peers need larger discs */
export function computeRingSizes(count: number, isSmall: boolean): RingSizes {
  const base = isSmall && count < 7 ? SMALL_SCREEN_RADII : DEFAULT_RADII;
  const isCrowd = count > 8;
  const k = isCrowd ? Math.max(0.13, 6.6 / count) : count < 4 && !isSmall ? 1.2 : 1;
  return {
    count,
    ring: isCrowd ? 410 - 90 * k : count < 4 ? 318 : base.ring,
    follower: base.follower * k,
    timerRing: base.timerRing * k,
    tracker: base.tracker * Math.max(k, 0.42),
    candidate: count < 4 ? 166 : base.candidate,
    weight: isCrowd ? Math.max(0.25, k) : 1,
    isCrowd,
  };
}

/** Returns the point that lies the given fraction (0 to 1) of the way from `a` to `b`. */
export function interpolate(a: Point, b: Point, fraction: number): Point {
  return [a[0] + (b[0] - a[0]) * fraction, a[1] + (b[1] - a[1]) * fraction];
}

export function distance(a: Point, b: Point): number {
  return Math.hypot(b[0] - a[0], b[1] - a[1]);
}

/** Moves `at` to the left by `offset` units, as seen when looking from `a` towards `b`. */
export function offsetLeft(at: Point, a: Point, b: Point, offset: number): Point {
  const length = distance(a, b) || 1;
  return [at[0] + (b[1] - a[1]) / length * offset, at[1] - (b[0] - a[0]) / length * offset];
}

/** `turns` is the clockwise angle from the top, where 1 is a full turn. */
export function pointOnCircle(turns: number, radius: number, centre: Point = CENTER): Point {
  const angle = 2 * Math.PI * turns;
  return [centre[0] + radius * Math.sin(angle), centre[1] - radius * Math.cos(angle)];
}

/** Returns the position of a peer on the ring. Two peers are placed left and right. */
export function getPeerPosition(peer: number, { count, ring }: RingSizes): Point {
  return count === 1 ? CENTER : pointOnCircle(getPeerAngle(peer, count), ring);
}

/** Returns a peer's angle on the ring, clockwise from the top, as a fraction of a full turn. */
function getPeerAngle(peer: number, count: number): number {
  return peer / count - (count === 2 ? 0.25 : 0);
}

/** Returns the indexes of the peers on the smaller side of the line through `a` and `b`. */
export function findSeparatedPeers([a, b]: readonly [Point, Point], sizes: RingSizes): number[] {
  const all = Array.from({ length: sizes.count }, (_, peer) => peer);
  const left = all.filter((peer) => crossProduct(a, b, getPeerPosition(peer, sizes)) > 0);
  return 2 * left.length <= all.length ? left : all.filter((peer) => !left.includes(peer));
}

/** The sign indicates on which side of the line from `a` to `b` the point `c` lies. */
function crossProduct(a: Point, b: Point, c: Point): number {
  return (b[0] - a[0]) * (c[1] - a[1]) - (b[1] - a[1]) * (c[0] - a[0]);
}

/**
 * A line in the cluster diagram that depicts a partition or a blocked link. For a partition,
 * `ground` is the outline of the shaded area around the isolated peers.
 */
export interface Wall {
  readonly line: readonly Point[];
  readonly ground?: readonly Point[];
  /** The index of one of the peers that this wall isolates. */
  readonly behind?: number;
  /** The endpoints of the blocked link, if this line depicts one link instead of a partition. */
  readonly link?: readonly [from: Point, to: Point];
  readonly isOneWay?: boolean;
  /** The indexes of two peers that this wall separates. */
  readonly between: readonly [number, number];
}

/** The maximum number of blocked links that get a wall each. More would be unreadable. */
const MAX_LINK_WALLS = 40;

/**
 * Returns the walls, which are the lines that depict network faults in the diagram. In a partition,
 * the largest side stays open, and the peers of the other sides are walled off. Neighboring peers
 * of one side share a wall. Each individually blocked link gets a short wall.
 *
 * @param drawn a line that the user drew. It becomes the wall if it separates the same peers.
 */
export function computeWalls(
  { sides, blocked }: Frame,
  sizes: RingSizes,
  drawn?: readonly [Point, Point],
): Wall[] {
  const { count } = sizes;
  if (drawn !== undefined && sides.length === 2) {
    const parted = findSeparatedPeers(drawn, sizes);
    if (sides.some(({ peers }) => `${peers}` === `${parted}`)) {
      return [{
        ...createStraightWall(drawn, getPeerPosition(parted[0]!, sizes)),
        behind: parted[0]!,
        between: [sides[0]!.peers[0]!, sides[1]!.peers[0]!],
      }];
    }
  }
  const rows = sides.slice(1).flatMap(({ peers }) =>
    peers.filter((peer) => !peers.includes((peer + count - 1) % count)).map((first) => {
      let length = 1;
      while (peers.includes((first + length) % count)) length++;
      const between = [first, sides[0]!.peers[0]!] as const;
      return { ...createCurvedWall(first, length, sizes), behind: first, between };
    })
  );
  const has = (from: number, to: number): boolean =>
    blocked.some((link) => link[0] === from && link[1] === to);
  const links = blocked.slice(0, 2 * MAX_LINK_WALLS).filter(([from, to]) =>
    from < to || !has(to, from)
  );
  return [
    ...rows,
    ...links.slice(0, MAX_LINK_WALLS).map(([from, to]): Wall => {
      const link = [getPeerPosition(from, sizes), getPeerPosition(to, sizes)] as const;
      const half = (links.length > 3 ? 36 : 66) * Math.max(sizes.weight, 0.5);
      const line = [-half, half].map((by) => offsetLeft(interpolate(...link, 0.5), ...link, by));
      return { line, link, isOneWay: !has(to, from), between: [from, to] };
    }),
  ];
}

/** Returns a wall along the line through `a` and `b`, extended to both edges of the diagram. */
function createStraightWall([a, b]: readonly [Point, Point], behind: Point): Omit<Wall, "between"> {
  const length = distance(a, b);
  const off = crossProduct(a, b, CENTER) / length;
  const foot = offsetLeft(CENTER, a, b, off);
  const half = Math.sqrt(Math.max(440 ** 2 - off ** 2, 100 ** 2)) / length;
  const line = [-half, half].map((k): Point => [
    foot[0] + k * (b[0] - a[0]),
    foot[1] + k * (b[1] - a[1]),
  ]);
  const offset = crossProduct(a, b, behind) > 0 ? -900 : 900;
  return {
    line,
    ground: [...line, ...line.toReversed().map((end) => offsetLeft(end, a, b, offset))],
  };
}

/**
 * Returns a wall around `length` adjacent peers, starting at index `first`. The wall is straight if
 * there is enough space, and curves around the peers otherwise.
 */
function createCurvedWall(
  first: number,
  length: number,
  { count, ring, timerRing, weight }: RingSizes,
): Omit<Wall, "between"> {
  const [from, to] = [getPeerAngle(first - 0.5, count), getPeerAngle(first + length - 0.5, count)];
  const outer = Math.min(ring + timerRing + 20, 440);
  const half = Math.PI * length / count;
  const chord = outer * Math.cos(half);
  const apex = Math.min(
    chord,
    ring * Math.cos(half - Math.PI / count) - timerRing - 54 * weight,
  );
  const [a, b] = [pointOnCircle(from, outer), pointOnCircle(to, outer)];
  const pull = pointOnCircle((from + to) / 2, 2 * apex - chord);
  const line = Array.from(
    { length: 25 },
    (_, i) => interpolate(interpolate(a, pull, i / 24), interpolate(pull, b, i / 24), i / 24),
  );
  const rim = [1, 0.75, 0.5, 0.25, 0].map((part) => pointOnCircle(from + (to - from) * part, 700));
  return { line, ground: [...line, ...rim] };
}

/**
 * Returns the fraction of the distance from `a` to `b` at which the segment first crosses a wall,
 * or undefined if it crosses none.
 */
export function findWallCrossing(a: Point, b: Point, walls: readonly Wall[]): number | undefined {
  const parts = walls.flatMap(({ line }) =>
    line.slice(1).flatMap((d, i) => {
      const c = line[i]!;
      if (crossProduct(a, b, c) * crossProduct(a, b, d) > 0) return [];
      const part = crossProduct(c, d, a) / (crossProduct(c, d, a) - crossProduct(c, d, b));
      return part > 0 && part < 1 ? part : [];
    })
  );
  return parts.length === 0 ? undefined : Math.min(...parts);
}

/**
 * The corners of the diagram, top corners first. The sides of a network partition are labeled in
 * the corners, because moving messages would cover a label in the center.
 */
const CORNERS: readonly Point[] = [[138, 110], [862, 110], [130, 895], [870, 895]];

/** Assigns the nearest free corner to each of the first four groups of peers, for its label. */
export function assignLabelCorners(
  groups: readonly (readonly number[])[],
  sizes: RingSizes,
): Point[] {
  const freeCorners = [...CORNERS];
  // The groups are sorted largest first. Reverse them to let small groups choose first, because a
  // small group has fewer corners near it.
  return groups.slice(0, freeCorners.length).toReversed().map((peers) => {
    const cost = (corner: Point): number =>
      peers.reduce((sum, peer) => sum + distance(getPeerPosition(peer, sizes), corner), 0) /
        peers.length +
      (corner[1] > 500 ? 160 : 0);
    return freeCorners.sort((a, b) => cost(a) - cost(b)).shift()!;
  }).toReversed();
}
