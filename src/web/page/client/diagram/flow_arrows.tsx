// Draws running downloads as arrows from holder to receiver. An arrow fills up like a progress bar.
// It has no animation, which would take CPU time from a live cluster for the whole download.

import type { JSX } from "preact";
import { printable } from "../../../../actors/util/text.ts";
import type { Flow } from "../../history/flows.ts";
import type { PeerFrame } from "../../history/frame.ts";
import type { Point, RingSizes } from "./geometry.ts";
import { CENTER, distance, getOverlayStyle, interpolate, offsetLeft } from "./geometry.ts";

/** A peer's position and outer radius, in diagram units. */
interface Endpoint extends Pick<PeerFrame, "id" | "tag" | "seats"> {
  readonly at: Point;
  readonly rim: number;
}

interface FlowProps {
  readonly flows: readonly Flow[];
  readonly peers: readonly Endpoint[];
  readonly sizes: RingSizes;
}

/** Up to this many arrows have the full width. */
const MAX_WIDE_ARROWS = 3;
/** The scale factor of the thinnest arrow whose direction is still visible. */
const MIN_ARROW_SCALE = 0.36;
/** The length of an arrowhead at full width, in diagram units. */
const HEAD_LENGTH = 44;
/** The distance from a peer's rim at which an arrow clears the label below that peer. */
const LABEL_CLEARANCE = 68;

export function FlowArrows({ flows, peers, sizes }: FlowProps): JSX.Element {
  const scale = Math.max(
    MIN_ARROW_SCALE,
    Math.min(sizes.weight, Math.sqrt(MAX_WIDE_ARROWS / flows.length)),
  );
  return (
    <g class="downloads" style={{ "--w": scale }}>
      {flows.map(({ holder, receiver, name, fraction }) => {
        const [from, to] = [peers[holder]!, peers[receiver]!];
        const [start, control, tip] = computeCurve(from, to, sizes);
        const length = HEAD_LENGTH * scale;
        const base = moveTowards(tip, to.at, -length);
        const [left, right] = [0.5, -0.5].map((side) => offsetLeft(base, base, tip, side * length));
        const shaft = `M${start}Q${control} ${base}`;
        return (
          <g
            key={`${holder} ${receiver}`}
            role="img"
            aria-label={printable(`${from.id} sends ${name} to ${to.id}`)}
          >
            <path class="shaft" d={shaft} />
            <path class="arrived" d={shaft} pathLength={1} stroke-dasharray={`${fraction} 2`} />
            <path d={`M${tip}L${left}L${right}z`} />
          </g>
        );
      })}
    </g>
  );
}

/** Names the file and its progress if only one download runs. More labels would overlap. */
export function FlowLabel({ flows, peers, sizes }: FlowProps): JSX.Element | null {
  // The holders' order by speed changes often, and the label must not jump between their arrows.
  const [first] = flows.toSorted((a, b) => a.holder - b.holder);
  if (first === undefined) return null;
  const { holder, receiver, name, fraction } = first;
  if (flows.some((flow) => flow.receiver !== receiver || flow.name !== name)) return null;
  const [start, control, tip] = computeCurve(peers[holder]!, peers[receiver]!, sizes);
  const middle = interpolate(interpolate(start, tip, 0.5), control, 0.5);
  // The label is wider than it is high, so it needs more distance beside the arrow than below it.
  const [x, y] = moveTowards([0, 0], [control[0] - middle[0], control[1] - middle[1]], 1);
  return (
    <p
      class="tag download-label"
      aria-hidden="true"
      translate={false}
      style={getOverlayStyle([middle[0] + 170 * x, middle[1] + 90 * y])}
    >
      <span>{printable(name.split("/").at(-1)!)}</span>
      {Math.floor(100 * fraction)}%
    </p>
  );
}

/**
 * Returns a quadratic curve between the rims of two peers. It bends inwards to avoid the other
 * peers, and sideways to avoid the curve of the opposite direction.
 */
function computeCurve(
  from: Endpoint,
  to: Endpoint,
  { weight, isCrowd }: RingSizes,
): [start: Point, control: Point, end: Point] {
  const gap = 16 * weight;
  // An enlarged candidate occupies the space for a bend.
  if (from.seats !== undefined || to.seats !== undefined) {
    const start = moveTowards(from.at, to.at, from.rim);
    const end = moveTowards(to.at, from.at, to.rim + gap);
    return [start, offsetLeft(interpolate(start, end, 0.5), start, end, gap), end];
  }
  const inside = interpolate(interpolate(from.at, to.at, 0.5), CENTER, isCrowd ? 0.5 : 0.85);
  const control = offsetLeft(inside, from.at, to.at, 36);
  const onRim = ({ at, rim, tag }: Endpoint): Point => {
    const leavesDownwards = control[1] - at[1] > Math.abs(control[0] - at[0]);
    const crossesLabel = leavesDownwards && tag !== "" && !isCrowd;
    return moveTowards(at, control, rim + (crossesLabel ? LABEL_CLEARANCE : gap));
  };
  return [onRim(from), control, onRim(to)];
}

function moveTowards(from: Point, to: Point, units: number): Point {
  return interpolate(from, to, units / (distance(from, to) || 1));
}
