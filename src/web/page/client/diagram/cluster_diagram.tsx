// The interactive cluster diagram. A click on a peer or a message opens its details card, and
// dragging a line across the diagram creates a partition.

import { signal, useSignal } from "@preact/signals";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { printable } from "../../../../actors/util/text.ts";
import { listPeers } from "../../../../p2p/cluster/voters/voter_outlook.ts";
import { FAULT_OFFERS } from "../../fault_offers.ts";
import type { Message } from "../../history/messages.ts";
import type { Frame } from "../../history/frame.ts";
import { computeFrame, describeRejection, getDisplayKind } from "../../history/frame.ts";
import { isGuess, type Step } from "../../history/steps.ts";
import { Phrase } from "../phrase.tsx";
import type { Point, RingSizes, Wall } from "./geometry.ts";
import {
  CENTER,
  computeRingSizes,
  distance,
  findSeparatedPeers,
  getOverlayStyle,
  getPeerPosition,
  interpolate,
  VIEW_BOX,
} from "./geometry.ts";
import type { LoadedRun } from "../state/player.ts";
import { MESSAGE_LABELS, Ring } from "./ring.tsx";
import type { PageState } from "../state/page_state.ts";
import { formatSpan } from "../times.ts";

const PHONE_MEDIA_QUERY = matchMedia("(max-width: 760px)");
const isNarrow = signal(PHONE_MEDIA_QUERY.matches);
PHONE_MEDIA_QUERY.addEventListener("change", () => isNarrow.value = PHONE_MEDIA_QUERY.matches);

/** The minimum drag, in diagram units, that creates a partition. Shorter drags are clicks. */
const MIN_DRAG_DISTANCE = 90;

/**
 * Returns the indexes of the peers to highlight for a caption: the peers that it names, and any
 * peer with a speech bubble. Returns undefined if the headline names no peer or refers to a group,
 * such as "the followers".
 */
function findMentionedPeers(
  { headline, below = "" }: Step,
  { peers }: Frame,
): number[] | undefined {
  const words = `${headline} ${below}`.split(/[^\w-]+/);
  const isNamed = (peer: number): boolean => words.includes(peers[peer]!.id);
  if (!/peer-\d/.test(headline) || /\b(others|all|both|every|followers)\b/i.test(headline)) {
    return undefined;
  }
  return [...peers.keys()].filter((peer) =>
    isNamed(peer) || peers[peer]!.rejectionText !== undefined
  );
}

export function ClusterDiagram({ stage }: { readonly stage: PageState }): JSX.Element {
  const { player } = stage;
  const loaded = player.loaded.value;
  const line = useSignal<readonly [Point, Point] | undefined>(undefined);
  if (loaded === undefined) return <section class="stage" aria-label="Cluster" />;
  const t = player.t.value;
  const picture = computeFrame(loaded, t, player.pace.value);
  const sizes = computeRingSizes(picture.peers.length, isNarrow.value);
  const step = player.step.value;
  const card = stage.card.value;
  const isAsking = step !== undefined && isGuess(step);
  let lit: readonly number[] | undefined;
  if (card !== undefined) {
    lit = typeof card === "number" ? [card] : [card.from, card.to];
  } else if (step !== undefined && player.isHeld.value && !isAsking) {
    lit = findMentionedPeers(step, picture);
  }
  const pointOf = (event: PointerEvent): Point => {
    const ring = (event.currentTarget as Element).querySelector(".ring")!.getBoundingClientRect();
    const k = VIEW_BOX.size / ring.width;
    return [
      VIEW_BOX.x + (event.clientX - ring.left) * k,
      VIEW_BOX.y + (event.clientY - ring.top) * k,
    ];
  };
  const begin = (event: PointerEvent): void => {
    if (event.button !== 0 || (event.target as Element).closest("[role=button], .letter, .card")) {
      return;
    }
    // Do not capture touch pointers, because a touch drag must scroll instead of partitioning.
    if (event.pointerType !== "touch") {
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
    }
    line.value = [pointOf(event), pointOf(event)];
  };
  const end = (event: PointerEvent): void => {
    const drawn = line.value;
    line.value = undefined;
    if (drawn === undefined) return;
    if (distance(drawn[0], pointOf(event)) < MIN_DRAG_DISTANCE) return stage.clickBackground();
    if (event.pointerType !== "touch") stage.partition(findSeparatedPeers(drawn, sizes), drawn);
  };
  const healWall = ({ between }: Wall): void =>
    stage.endFaults(
      picture.faults.filter(({ blocked }) =>
        blocked.some((link) => link.every((peer) => between.includes(peer)))
      ),
    );
  return (
    <section
      class="stage"
      aria-label="Cluster"
      onPointerDown={begin}
      onPointerMove={(event) => {
        if (line.value && event.pointerType !== "touch" && !stage.source.can.onlyReplay) {
          line.value = [line.value[0], pointOf(event)];
        }
      }}
      onPointerUp={end}
      onPointerCancel={() => line.value = undefined}
    >
      <Ring
        {...{ picture, sizes, lit, isAsking }}
        guess={stage.guess.value}
        drawn={stage.drawn.value}
        touch={{
          chosen: stage.selectedPeers.value,
          held: typeof card === "object" ? card : undefined,
          isStill: !player.isMoving.value,
          peer: (peer) => stage.clickPeer(peer),
          message: (message) => stage.openCard(message),
          wall: stage.source.can.onlyReplay ? undefined : healWall,
        }}
      >
        {line.value && (
          <svg
            class="sketch"
            viewBox={`${VIEW_BOX.x} ${VIEW_BOX.y} ${VIEW_BOX.size} ${VIEW_BOX.size}`}
            aria-hidden="true"
          >
            <path d={`M${line.value[0]}L${line.value[1]}`} />
          </svg>
        )}
        {typeof card === "number" && (
          <PeerCard
            {...{ stage, loaded, picture, sizes }}
            peer={card}
          />
        )}
        {typeof card === "object" && (
          <MessageCard {...{ stage, loaded, picture, sizes }} message={card} />
        )}
      </Ring>
    </section>
  );
}

interface CardProps {
  readonly stage: PageState;
  readonly loaded: LoadedRun;
  readonly picture: Frame;
  readonly sizes: RingSizes;
}

/** A popover next to the clicked peer or message. On a phone, it appears below the diagram. */
function Card(
  { at, title, about, children }: {
    readonly at: Point;
    readonly title: string;
    readonly about: string;
    readonly children: ComponentChildren;
  },
): JSX.Element {
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const opener = document.activeElement;
    element.current?.focus({ preventScroll: true });
    return () => {
      if (opener instanceof SVGElement) opener.focus({ preventScroll: true });
    };
  }, [title]);
  return (
    <div
      ref={element}
      class="card"
      role="dialog"
      aria-label={title}
      tabindex={-1}
      style={getOverlayStyle(at)}
    >
      <h2>
        <Phrase text={title} />
      </h2>
      <p>
        <Phrase text={about} />
      </p>
      <div>{children}</div>
    </div>
  );
}

function PeerCard(
  { stage, loaded: { history }, picture, sizes, peer }: CardProps & { readonly peer: number },
): JSX.Element {
  const { id, role, epoch, isAsleep } = picture.peers[peer]!;
  const t = stage.player.t.value;
  const is = history.at(peer, t);
  const since = is === undefined || history.predatesTrace(is)
    ? ""
    : ` for ${formatSpan(t - is.from)}`;
  const button = (name: string, verb: keyof typeof FAULT_OFFERS): JSX.Element => (
    <button
      key={name}
      type="button"
      class="soft"
      disabled={stage.source.can.refusal(verb) !== undefined}
      onClick={() => stage.injectOffer(FAULT_OFFERS[verb][0]!, [id])}
    >
      {name}
    </button>
  );
  const pauses = picture.faults.filter((one) => one.verb === "pause" && one.targets.includes(id));
  const sleepers = [...new Set(pauses.flatMap(({ targets }) => targets))];
  const wake = sleepers.length > 1 ? printable(`Resume ${listPeers(sleepers)}`) : "Resume";
  const seat = getPeerPosition(peer, sizes);
  return (
    <Card
      at={interpolate(seat, CENTER, Math.min(1.1, (sizes.timerRing + 215) / sizes.ring))}
      title={printable(id)}
      about={role === "down"
        ? `Down${since}`
        : `${ROLE_LABELS[role] ?? role} in epoch ${epoch}${since}`}
    >
      {role === "down" ? button("Restart", "restart") : button("Crash", "crash")}
      {isAsleep
        ? <button type="button" class="soft" onClick={() => stage.endFaults(pauses)}>{wake}</button>
        : role !== "down" && button("Pause", "pause")}
      {button("Isolate", "partition")}
      <button type="button" class="soft" onClick={() => stage.openAdvancedFor(id)}>
        More faults
      </button>
    </Card>
  );
}

const ROLE_LABELS: Readonly<Record<string, string>> = {
  tracker: "Tracker",
  candidate: "Candidate",
  precandidate: "Pre-candidate",
  follower: "Follower",
  learner: "Learner",
};

/** In a simulation, the card has buttons that drop or delay the message. */
function MessageCard(
  { stage, loaded: { history }, picture, sizes, message }: CardProps & {
    readonly message: Message;
  },
): JSX.Element {
  const { from, to, epoch, kind, lost } = message;
  const refusal = history.messages.getRejectionReason(message);
  const description = refusal === undefined
    ? MESSAGE_LABELS[getDisplayKind(history, message)]
    : describeRejection(refusal);
  const direction = `From ${history.peers[from]} to ${history.peers[to]}`;
  const part = picture.inFlight.find((flight) => flight.message === message)?.part ?? 0.5;
  const [x, y] = interpolate(
    getPeerPosition(from, sizes),
    getPeerPosition(to, sizes),
    0.25 + part / 2,
  );
  const { can } = stage.source;
  const canChange = can.back && !can.onlyReplay && can.refusal("link") === undefined &&
    lost === undefined && message.sent > 0;
  return (
    <Card
      at={[x + (500 - x) / 3, y + (y > 500 ? -230 : 230)]}
      title={description === "" ? kind.replaceAll("_", " ") : description}
      about={printable(
        `${direction}${epoch === undefined ? "" : `, epoch ${epoch}`}.${
          lost ? " This message is lost." : ""
        }`,
      )}
    >
      {canChange && (
        <>
          <button type="button" class="soft" onClick={() => stage.disruptMessage(message, "lose")}>
            Drop
          </button>
          <button type="button" class="soft" onClick={() => stage.disruptMessage(message, "delay")}>
            Delay
          </button>
        </>
      )}
    </Card>
  );
}
