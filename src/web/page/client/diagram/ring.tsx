// Renders one frame of the cluster diagram as SVG: peers, timeout arcs, votes, messages,
// downloads and partition walls. CSS transitions animate the discrete changes between frames.

import type { ComponentChildren, JSX, SVGAttributes } from "preact";
import { useId } from "preact/hooks";
import { printable } from "../../../../actors/util/text.ts";
import type { Message } from "../../history/messages.ts";
import type { Frame, MessageInFlight, PeerFrame } from "../../history/frame.ts";
import { FlowArrows, FlowLabel } from "./flow_arrows.tsx";
import type { Point, RingSizes, Wall } from "./geometry.ts";
import {
  assignLabelCorners,
  CENTER,
  computeWalls,
  distance,
  findWallCrossing,
  getOverlayStyle,
  getPeerPosition,
  interpolate,
  offsetLeft,
  pointOnCircle,
  VIEW_BOX,
} from "./geometry.ts";

/** The selection state and the click handlers of an interactive diagram. */
interface RingInteraction {
  readonly chosen: readonly string[];
  /** The message whose details popover is open, if any. */
  readonly held: Message | undefined;
  /** Whether playback is stopped. Messages can receive keyboard focus only then. */
  readonly isStill: boolean;
  peer(peer: number): void;
  message(message: Message): void;
  readonly wall: HealWall;
}

type HealWall = ((wall: Wall) => void) | undefined;

interface RingProps {
  readonly picture: Frame;
  readonly sizes: RingSizes;
  /** The indexes of the peers to highlight (light up). If it is set, all other peers are dimmed. */
  readonly lit?: readonly number[] | undefined;
  /** Whether the page is asking the user to guess which peer becomes the next tracker (leader). */
  readonly isAsking?: boolean;
  /** The index of the peer that the user guesses will become the next tracker (leader). */
  readonly guess?: number | undefined;
  readonly drawn?: readonly [Point, Point] | undefined;
  /** Whether the diagram is drawn without text labels ("mute"), as in a thumbnail. */
  readonly isMute?: boolean;
  readonly touch?: RingInteraction;
  /** HTML to overlay on the diagram. */
  readonly children?: ComponentChildren;
}

/** Returns the CSS color of an epoch. Six colors repeat, and epoch 0 is gray. */
export function epochColor(epoch: number): string {
  return epoch > 0 ? `var(--epoch${(epoch - 1) % 6 + 1})` : "var(--quiet)";
}

/** Abbreviates a peer ID for its disc: `peer-3` becomes `3`, and `hall-3` becomes `h3`. */
function abbreviatePeerId(id: string): string {
  const [, name = "", number = ""] = /^(.*?)-?(\d*)$/su.exec(id) ?? [];
  return `${name === "peer" ? "" : printable([...name][0] ?? "")}${number}`;
}

const toTranslate = ([x, y]: Point): string => `translate(${x.toFixed(1)}px,${y.toFixed(1)}px)`;
const toSvgPath = (line: readonly Point[]): string =>
  `M${line.map(([x, y]) => `${x.toFixed(1)} ${y.toFixed(1)}`).join("L")}`;
const smoothstep = (x: number): number => x * x * (3 - 2 * x);

/** Returns the attributes that make an SVG shape an accessible button. */
function getButtonAttributes(label: string, press: () => void): SVGAttributes<SVGGElement> {
  return {
    role: "button",
    tabindex: 0,
    "aria-label": label,
    onClick: press,
    onKeyDown: ({ key }) => (key === "Enter" || key === " ") && press(),
  };
}

/** The state of a peer, with its position and size in the current frame. */
interface PositionedPeer extends PeerFrame {
  readonly at: Point;
  /** The radius of the peer's disc. `rim` is the outer radius, including the timeout arc. */
  readonly radius: number;
  readonly rim: number;
  /** Shrinks a candidate's disc so that it does not overlap nearby candidates. 1 is full size. */
  readonly scale: number;
}

/** Candidates are enlarged and moved towards the center. */
function layOutPeers({ peers }: Frame, sizes: RingSizes): PositionedPeer[] {
  const { isCrowd, weight } = sizes;
  const positions = peers.map(({ seats }, peer) =>
    interpolate(
      getPeerPosition(peer, sizes),
      CENTER,
      seats === undefined ? 0 : isCrowd ? 0.62 : 0.36,
    )
  );
  return peers.map((positioned, peer) => {
    const at = positions[peer]!;
    const clearance = positioned.seats === undefined ? [] : positions.map((other, i) => {
      if (i === peer) return Infinity;
      if (peers[i]!.seats === undefined) return distance(at, other) - sizes.follower - 20;
      return distance(at, other) / 2 - 9;
    });
    const scale = Math.max(0.5, Math.min(1, Math.min(...clearance) / sizes.candidate));
    const isTracker = positioned.role === "tracker";
    const roleRadius = isTracker ? sizes.tracker : sizes.follower;
    const radius = positioned.seats === undefined ? roleRadius : sizes.candidate * scale;
    const arc = isTracker ? radius + 20 * weight : sizes.timerRing;
    const hasRing = positioned.ring !== undefined && positioned.seats === undefined;
    return { ...positioned, at, radius, scale, rim: hasRing ? arc + 7 * weight : radius };
  });
}

export function Ring(props: RingProps): JSX.Element {
  const { picture, sizes, lit, isAsking, drawn, isMute, touch, children } = props;
  const { inFlight, flows, sides, voters, quorum } = picture;
  const clip = useId();
  const peers = layOutPeers(picture, sizes);
  const walls = computeWalls(picture, sizes, drawn);
  const isLit = (peer: number): boolean => lit?.includes(peer) ?? true;
  // Returns the tracker (leader) that is on the same side of the network partition as the given
  // peer, if there is one. The diagram tints each side with the color of its tracker's epoch.
  const findLeaderOnSideOf = (member: number): Frame["leaders"][number] | undefined =>
    picture.leaders.find(({ peer }) =>
      sides.every(({ peers }) => peers.includes(peer) === peers.includes(member))
    );
  const tintOf = (led: { epoch: number } | undefined): Record<string, string> => ({
    "--c": led ? epochColor(led.epoch) : "var(--gone)",
  });
  const open = sides.find(({ peers }) => !walls.some(({ behind }) => peers.includes(behind!)));
  const leader = findLeaderOnSideOf(open?.peers[0] ?? 0);
  const table = tintOf(leader);
  const [x, y] = leader ? getPeerPosition(leader.peer, sizes) : CENTER;
  const corners = assignLabelCorners(sides.map(({ peers }) => peers), sizes);
  return (
    <div class="ring" style={{ "--w": sizes.weight }}>
      <svg
        viewBox={`${VIEW_BOX.x} ${VIEW_BOX.y} ${VIEW_BOX.size} ${VIEW_BOX.size}`}
        {...touch ? { role: "group", "aria-label": "Peers" } : { "aria-hidden": true }}
      >
        <clipPath id={clip}>
          <circle cx="500" cy="500" r={sizes.ring + 2} />
        </clipPath>
        <circle class="table" cx="500" cy="500" r={sizes.ring + 2} style={table} />
        <g clip-path={`url(#${clip})`}>
          <circle key={leader?.epoch ?? 0} class="flow" cx={x} cy={y} r="0" style={table} />
          {walls.map(({ ground, behind }, i) =>
            ground && (
              <path
                key={i}
                class="shut"
                style={tintOf(findLeaderOnSideOf(behind!))}
                d={`${toSvgPath(ground)}z`}
              />
            )
          )}
        </g>
        <FlowArrows flows={flows} peers={peers} sizes={sizes} />
        {isAsking && <text class="query" x="500" y="510" aria-hidden="true">?</text>}
        {walls.map((wall, i) => (
          <PartitionWall key={i} wall={wall} weight={sizes.weight} heal={touch?.wall} />
        ))}
        {peers.map((positioned, peer) => (
          <Peer
            key={positioned.id}
            {...props}
            positioned={positioned}
            peer={peer}
            isLit={isLit(peer)}
          />
        ))}
        <g>
          {inFlight.map((flight) => (
            <MessageMarker
              key={flight.message.seq}
              {...props}
              {...{ flight, peers, walls }}
              isLit={touch?.held === undefined
                ? isLit(flight.message.from) || isLit(flight.message.to)
                : touch.held === flight.message}
            />
          ))}
        </g>
      </svg>
      {!isMute && (
        <div class="over">
          <FlowLabel flows={flows} peers={peers} sizes={sizes} />
          {peers.map((positioned, peer) => (
            <PeerLabels key={positioned.id} {...props} positioned={positioned} peer={peer} />
          ))}
          {corners.map((corner, i) => (
            <p
              key={`${i} ${sides[i]!.votes} ${voters} ${quorum}`}
              class={`side ${sides[i]!.votes >= quorum ? "" : "dim"}`}
              style={getOverlayStyle(corner)}
            >
              <b>{sides[i]!.votes} of {voters}</b>{" "}
              {sides[i]!.votes >= quorum ? "quorum" : "no quorum"}
            </p>
          ))}
          {picture.faults.some(({ verb }) => verb === "registry") && (
            <p class="tag bad" style={getOverlayStyle(CENTER)}>registry down</p>
          )}
          {children}
        </div>
      )}
    </div>
  );
}

/** The smallest disc radius that fits an epoch label, in diagram units. */
const MIN_EPOCH_RADIUS = 24;

const AWAITING_RESTART_LABEL = "awaits supervisor";

type PeerProps = RingProps & { readonly positioned: PositionedPeer; readonly peer: number };

function Peer(props: PeerProps & { readonly isLit: boolean }): JSX.Element {
  const { positioned, peer, isLit, isMute, sizes, touch } = props;
  const { id, role, epoch, at, radius, rim, ring, filled, seats, scale, isAsleep, tag } =
    positioned;
  const { weight, isCrowd } = sizes;
  const isCandidate = seats !== undefined;
  const arc = rim - 7 * weight;
  const hasRing = ring !== undefined && !isCandidate;
  const isChosen = touch?.chosen.includes(id);
  const hasFault = props.picture.faults.some(({ targets }) => targets.includes(id));
  const sign = abbreviatePeerId(id);
  const showsEpoch = !isMute && role !== "down" && radius >= MIN_EPOCH_RADIUS;
  const letters = radius * (isCandidate ? 0.56 : showsEpoch ? 0.88 : 1.03) *
    Math.min(1, 2.1 / sign.length);
  let signY = 3 * weight;
  if (isCandidate) signY = radius * (isCrowd ? -0.16 : -0.34);
  else if (showsEpoch) signY = -0.2 * radius;
  const epochLabel = isCrowd ? `e${epoch}` : `epoch ${epoch}`;
  const epochSize = isCandidate ? 0.17 : isCrowd ? 0.46 : 2.55 / epochLabel.length;
  const state = [...new Set([role, ...tag.split(", ")])].filter((word) => word !== "");
  if (positioned.awaitsRestart) state.push(AWAITING_RESTART_LABEL);
  const label = `${printable(id)}, ${state.join(", ")}${role === "down" ? "" : `, epoch ${epoch}`}`;
  const kinds = { campaigning: isCandidate, ringed: hasRing, asleep: isAsleep, dimmed: !isLit };
  return (
    <g
      class={["peer", role, ...Object.entries(kinds).flatMap(([name, is]) => is ? name : [])].join(
        " ",
      )}
      style={{ transform: toTranslate(at), "--c": epochColor(epoch) }}
    >
      <g
        {...touch &&
          { ...getButtonAttributes(label, () => touch.peer(peer)), "aria-pressed": isChosen }}
      >
        <circle class="plate" r={rim + 14 * weight} />
        {role === "down" && tag !== "" && <circle class="puff" r={sizes.tracker} />}
        {isChosen && <circle class="chosen" r={rim + 12 * weight} />}
        <g class="face">
          {hasRing && (
            <g transform="rotate(-90)">
              <circle class="track" r={arc} />
              <circle
                key={filled}
                class="left"
                r={arc}
                pathLength={100}
                stroke-dasharray={`${(100 * ring).toFixed(1)} 200`}
                stroke-dashoffset={(100 * ring - 100).toFixed(1)}
              />
            </g>
          )}
          {role === "tracker" && !hasRing && !isCandidate && (
            <circle class="halo" r={radius + 14 * weight} />
          )}
          {positioned.awaitsRestart
            ? <RestartMark radius={radius} />
            : <circle class="disc" r={radius} />}
          <text class="sign" font-size={letters} style={{ transform: toTranslate([0, signY]) }}>
            {sign}
          </text>
        </g>
      </g>
      {showsEpoch && (
        <text
          class="epoch face"
          aria-hidden="true"
          font-size={radius * epochSize}
          style={{
            transform: toTranslate([0, radius * (isCandidate ? isCrowd ? -0.56 : 0.68 : 0.4)]),
          }}
        >
          {epochLabel}
        </text>
      )}
      {isCrowd && role !== "down" && hasFault && (
        <g class="fault-mark" transform={`translate(${0.8 * radius} ${-0.8 * radius})`}>
          <circle r={Math.max(12, 0.5 * radius)} />
          <text font-size={Math.max(20, 0.8 * radius)} aria-hidden="true">!</text>
        </g>
      )}
      {isCandidate && (
        <g class="seats face" style={{ transform: `scale(${scale})` }} aria-hidden="true">
          {isCrowd ? <VoteTicks {...props} /> : <VoteSlots {...props} />}
        </g>
      )}
    </g>
  );
}

/** A circular arrow, which replaces the disc of a peer that waits for its supervisor. */
function RestartMark({ radius }: { readonly radius: number }): JSX.Element {
  return (
    <g class="restart" transform={`scale(${radius / 100})`}>
      <path class="turn" d="M77-64A100 100 0 1 1 0-100" />
      <path d="M-4-130L46-96L-4-70z" />
    </g>
  );
}

/**
 * A candidate's disc has a row of small circles (slots) that fill up as votes arrive. Returns the
 * position and size of slot `k`, relative to the center of the disc.
 */
function getVoteSlot(
  k: number,
  { voters, quorum }: Frame,
  { candidate }: RingSizes,
): { at: Point; radius: number; gap: number } {
  const gap = candidate * 1.6 / Math.max(voters, 3.2);
  const x = (k - (voters - 1) / 2) * gap + (k < quorum ? -0.05 : 0.05) * candidate;
  return { at: [x, 0.26 * candidate], radius: Math.min(gap * 0.42, candidate * 0.17), gap };
}

/** Renders a candidate's vote slots, one per voter, with a line that marks the quorum. */
function VoteSlots({ positioned: { seats = [], twice }, picture, sizes }: PeerProps): JSX.Element {
  const last = getVoteSlot(picture.quorum - 1, picture, sizes);
  const [x, y] = [last.at[0] + last.gap / 2 + 0.05 * sizes.candidate, last.at[1]];
  return (
    <>
      {Array.from({ length: picture.voters }, (_, k) => {
        const { at: [cx, cy], radius } = getVoteSlot(k, picture, sizes);
        const voter = seats[k];
        const kind = voter !== undefined ? "taken" : k < picture.quorum ? "needed" : "spare";
        return (
          <g key={k} class={kind}>
            {twice.includes(voter!) && <circle class="twice" {...{ cx, cy }} r={radius + 7} />}
            <circle {...{ cx, cy }} r={radius - 2} />
            {voter !== undefined && (
              <text x={cx} y={cy + 2} font-size={radius * 1.25}>
                {abbreviatePeerId(picture.peers[voter]?.id ?? "")}
              </text>
            )}
          </g>
        );
      })}
      <path class="mark" d={`M${x} ${y - last.radius - 16}v${2 * last.radius + 32}`} />
    </>
  );
}

/** Renders a candidate's votes as a circle of ticks, for clusters too large for vote slots. */
function VoteTicks({ positioned: { seats = [] }, picture, sizes }: PeerProps): JSX.Element {
  const { voters, quorum } = picture;
  const radius = sizes.candidate - 34;
  const on = (k: number, r = radius): string => pointOnCircle(k / voters, r, [0, 0]).join(" ");
  const gap = Math.min(0.14, 3 / voters);
  const ticks = (from: number, to: number): string =>
    Array.from(
      { length: Math.max(0, to - from) },
      (_, i) => `M${on(from + i + gap)}A${radius} ${radius} 0 0 1 ${on(from + i + 1 - gap)}`,
    ).join("");
  return (
    <>
      <path class="ticks full" d={ticks(0, seats.length)} />
      <path class="ticks" d={ticks(seats.length, voters)} />
      <path class="mark" d={`M${on(quorum, radius - 24)}L${on(quorum, radius + 24)}`} />
      <text class="count" y="44" font-size="32">{seats.length} of {quorum}</text>
    </>
  );
}

/** Renders the status label below a peer, and the speech bubble of a peer that rejects a vote. */
function PeerLabels({ positioned, peer, sizes, guess }: PeerProps): JSX.Element {
  const { id, at: [x, y], rim, role, epoch, rejectionText, seats } = positioned;
  const name = id.startsWith("peer-") ? "" : printable(id);
  const own = [name, seats ? "" : positioned.tag, guess === peer ? "your guess" : ""];
  const tag = own.filter((words) => words !== "").join(", ");
  // Keep the speech bubble away from the center, where candidates are drawn.
  const side = Math.abs(x - 500) < 60 ? "beside" : y < 560 ? "above" : "below";
  const bubble: Point = side === "beside"
    ? [x + rim + 26, y]
    : [x, y + (side === "above" ? -1 : 1) * (rim + 22)];
  return (
    <>
      {tag !== "" && (!sizes.isCrowd || guess === peer) && (
        <p
          key={`tag ${tag}`}
          class="tag"
          aria-hidden="true"
          style={{
            ...getOverlayStyle([
              x,
              y + rim + (role === "tracker" && positioned.ring === undefined ? 46 : 30),
            ]),
            color: role === "tracker" ? epochColor(epoch) : "var(--quiet)",
          }}
        >
          {tag}
          {positioned.awaitsRestart && <b>{AWAITING_RESTART_LABEL}</b>}
        </p>
      )}
      {rejectionText !== undefined && (
        <p
          key={rejectionText}
          class="say"
          data-side={side}
          style={{ ...getOverlayStyle(bubble), "--tip": x < 500 ? "28%" : "72%" }}
        >
          {rejectionText}
        </p>
      )}
    </>
  );
}

function PartitionWall(
  { wall, weight, heal }: { readonly wall: Wall; readonly weight: number; readonly heal: HealWall },
): JSX.Element {
  const { line, link, isOneWay } = wall;
  const row = (by: number): string =>
    toSvgPath(line.map((at, i) => offsetLeft(at, line[i - 1] ?? at, line[i + 1] ?? at, by)));
  const k = Math.max(weight, 0.5);
  // If a link is blocked in only one direction, draw an arrow in front of its barrier (wall) to
  // show that direction.
  const tip = link && interpolate(...link, 0.5 - 40 * k / distance(...link));
  const tail = link && interpolate(...link, 0.5 - 66 * k / distance(...link));
  const button = heal && getButtonAttributes("Network fault: select to heal", () => heal(wall));
  return (
    <g class="wall" style={{ "--w": k }} {...button}>
      {link && <path class="way" d={toSvgPath(link)} />}
      {isOneWay && (
        <path
          class="arrow"
          d={toSvgPath([
            offsetLeft(tail!, ...link!, 20 * k),
            tip!,
            offsetLeft(tail!, ...link!, -20 * k),
          ])}
        />
      )}
      <path class="trench" d={toSvgPath(line)} />
      <path class="bricks" d={toSvgPath(line)} pathLength={1} />
      <path class="mortar" d={toSvgPath(line)} />
      <path class="joints" d={row(8.5 * k)} />
      <path class="joints" d={row(-8.5 * k)} stroke-dashoffset="21.7" />
    </g>
  );
}

export const MESSAGE_LABELS: Readonly<Record<MessageInFlight["kind"], string>> = {
  beat: "Heartbeat",
  answer: "Heartbeat reply",
  prevote: "Pre-vote request",
  "prevote-granted": "Pre-vote granted",
  ask: "Vote request",
  vote: "Vote granted",
  no: "Request rejected",
  other: "",
};

/** The fraction of its path at which a lost message disappears, unless it hits a wall first. */
const LOST_AT_FRACTION = 0.5;

function MessageMarker(
  { flight, peers, walls, isLit, picture, sizes, touch }: RingProps & {
    readonly flight: MessageInFlight;
    readonly peers: readonly PositionedPeer[];
    readonly walls: readonly Wall[];
    readonly isLit: boolean;
  },
): JSX.Element {
  const { message, kind, part, seat } = flight;
  const [from, to] = [peers[message.from]!, peers[message.to]!];
  const position = seat !== undefined && to.seats !== undefined && !sizes.isCrowd
    ? getVoteSlot(seat, picture, sizes)
    : undefined;
  const a = from.at;
  const b: Point = position === undefined
    ? to.at
    : [to.at[0] + position.at[0] * to.scale, to.at[1] + position.at[1] * to.scale];
  const length = distance(a, b) || 1;
  const isDot = kind === "beat" || kind === "answer" || kind === "other";
  const first = Math.min(0.45, from.radius / length);
  const isLost = message.lost !== undefined;
  const wall = isLost ? findWallCrossing(a, b, walls) : undefined;
  let last = 1;
  if (isLost) last = wall === undefined ? LOST_AT_FRACTION : wall - 34 / length;
  else if (position === undefined) last -= Math.min(0.45, (to.rim + (isDot ? 0 : 20)) / length);
  // Replies curve more than requests, so that their paths do not overlap.
  const bend = isDot || isLost ? 0 : kind === "ask" || kind === "prevote" ? 0.04 : 0.13;
  const pointAt = (part: number): Point => {
    const along = first + (Math.max(first, last) - first) * part;
    return offsetLeft(interpolate(a, b, along), a, b, Math.sin(Math.PI * part) * bend * length);
  };
  const at = pointAt(smoothstep(part));
  const k = Math.max(sizes.weight, 0.55);
  const radius = k * (kind === "beat" ? 14 : isDot ? 10 : 27);
  const tail = pointAt(Math.max(0, smoothstep(part) - 0.3 * Math.sin(Math.PI * part)));
  // A message fades in at its sender. A lost message also fades out.
  const shown = Math.min(part / 0.12, isLost ? (1 - part) / 0.15 : 1);
  const isHeld = touch?.held === message;
  const label = `From ${from.id} to ${to.id}: ${MESSAGE_LABELS[kind] || message.kind}`;
  const hold = (): void => touch?.message(message);
  return (
    <g
      class={`letter ${kind} ${isLit ? "" : "dimmed"}`}
      style={{
        "--c": epochColor(message.epoch ?? 0),
        ...shown < 1 && { opacity: shown },
      }}
      {
        // Select on pointer down, because the message moves away before a click completes.
        ...touch &&
          { ...touch.isStill && getButtonAttributes(printable(label), hold), onPointerDown: hold }
      }
    >
      {isDot && (
        <path
          class="tail"
          d={`${
            toSvgPath([
              tail,
              offsetLeft(at, a, b, 0.85 * radius),
              offsetLeft(at, a, b, -0.85 * radius),
            ])
          }z`}
        />
      )}
      <g transform={`translate(${at[0].toFixed(1)} ${at[1].toFixed(1)})`}>
        {touch && <circle class={isHeld ? "reach held" : "reach"} r={radius + 20 * k} />}
        <circle class="body" r={radius} />
        {kind === "no" && (
          <path class="cross" d="M-10-10l20 20m0-20l-20 20" transform={`scale(${k})`} />
        )}
        {!isDot && kind !== "no" && (
          <text y="2" font-size={radius * 1.25} aria-hidden="true">
            {kind === "ask" || kind === "prevote" ? "?" : abbreviatePeerId(from.id)}
          </text>
        )}
      </g>
    </g>
  );
}
