// Renders a simulated run as an animated SVG: a tracker crashes, and the other peers elect a new
// tracker. To update the README's image, build and then run `node scripts/site/moving_picture.mjs`.
//
// GitHub strips scripts and <animate> from images, so all animation uses CSS. Without the CSS, the
// SVG shows the end of the run.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { filesUnder, root } from "../files.mjs";

const SCENARIO = `scenario: a crash
cluster: { peers: 5, latency: 1ms..3ms }
faults: [{ at: 500ms, do: crash, who: tracker }]
until: 1300ms
`;
/** The minimum election timeout, which is how long a follower waits for a heartbeat. */
const ELECTION_TIMEOUT_MS = 150;
const ANIMATION_SECONDS = 14;

/** The light and the dark value of each color. They match the web UI. */
const COLOURS = {
  paper: ["#faf8f4", "#12151c"],
  card: ["#ffffff", "#1b202a"],
  ink: ["#1a1d24", "#f1efe9"],
  quiet: ["#5d6370", "#a4abb8"],
  e1: ["#1f66d6", "#86b8ff"],
  e2: ["#17753f", "#5fd38a"],
};

/** The image size and the positions of the ring and the caption, for each layout. */
const LAYOUTS = {
  wide: { width: 860, height: 350, ring: [680, 176], words: [40, 168], anchor: "start", size: 31 },
  tall: {
    width: 440,
    height: 440,
    ring: [220, 172],
    words: [220, 382],
    anchor: "middle",
    size: 23,
  },
};

/**
 * @typedef {{ t: number, kind: string, peer: string, epoch: number, role: string, data: any }}
 * Event
 */

/** Simulates the scenario and returns its events, sorted by time. @returns {Event[]} */
export function run() {
  const cwd = mkdtempSync(join(tmpdir(), "troupe-picture-"));
  try {
    writeFileSync(join(cwd, "crash.yaml"), SCENARIO);
    execFileSync(process.execPath, [join(root, "dist/src/cli/main.js"), "run", "crash.yaml"], {
      cwd,
    });
    const [trace = ""] = filesUnder(".troupe", cwd).filter((path) =>
      path.endsWith("events.ndjson")
    );
    const lines = readFileSync(join(cwd, trace), "utf8").trim().split("\n");
    return lines.map((line) => JSON.parse(line)).sort((a, b) => a.t - b.t);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/**
 * Returns the steps of the animation: the run time `t`, the animation time `second` and the two
 * caption lines. Each step has its own speed, because waiting takes 20 times as long as voting.
 *
 * @param {readonly Event[]} events
 */
function planSteps(events) {
  /** @param {string} kind @param {number} after */
  const first = (kind, after) => {
    const event = events.find((one) => one.kind === kind && one.t > after);
    if (event === undefined) throw new Error(`The run has no ${kind} after ${after} ms`);
    return event;
  };
  const crash = first("fault.crash", 0);
  const [candidacies, wins, back] = ["election.candidate", "election.win", "peer.up"]
    .map((kind) => first(kind, crash.t));
  /** @param {Event} event */
  const name = ({ peer }) => peer.replace("p", "P");
  const won = [`${name(wins)} leads,`, `${Math.round(wins.t - crash.t)} ms after the crash.`];
  const asks = [`${name(candidacies)} times out`, "and requests votes."];
  const waits = [`${name(crash)} crashes.`, "Its heartbeats stop."];
  return [
    { t: crash.t - 110, second: 0, says: [`${name(crash)} leads.`, "It keeps the file index."] },
    { t: crash.t, second: 2.6, says: waits },
    { t: candidacies.t - 4, second: 5, says: waits },
    { t: candidacies.t, second: 5.6, says: asks },
    { t: wins.t, second: 8.2, says: won },
    { t: wins.t + 5, second: 9.2, says: won },
    { t: wins.t + 60, second: 10.8, says: won },
    {
      t: back.t,
      second: 11.2,
      says: [`${name(back)} restarts`, "as a follower."],
      hurried: true,
    },
    { t: back.t + 120, second: ANIMATION_SECONDS, says: [] },
  ];
}

/** @param {number} value */
const formatCoordinate = (value) => String(Number(value.toFixed(1)));

/**
 * Returns a `fill` or `stroke` attribute with the light value of a color.
 * @param {"fill" | "stroke"} what
 * @param {keyof typeof COLOURS} colour
 */
const paint = (what, colour) => `${what}="${COLOURS[colour][0]}"`;

/** @param {number} epoch */
const colourOf = (epoch) => epoch % 2 === 1 ? "e1" : "e2";

/** Collects the CSS keyframes, and converts run time to animation time. */
class AnimationTimeline {
  /** @type {string[]} */
  rules = [];

  /** @param {ReturnType<typeof planSteps>} steps */
  constructor(steps) {
    this.steps = steps;
    this.from = steps[0].t;
    this.to = steps[steps.length - 1].t;
  }

  /** Converts the run time `t` to seconds of the animation. @param {number} t */
  second(t) {
    if (t >= this.to) return ANIMATION_SECONDS;
    const next = this.steps.findIndex((step) => step.t > t);
    if (next === 0) return 0;
    const [a, b] = [this.steps[next - 1], this.steps[next]];
    return a.second + (b.second - a.second) * (t - a.t) / (b.t - a.t);
  }

  /**
   * Adds a CSS animation with the keyframes `frames`, and returns the `class` attribute that
   * applies it.
   * @param {[second: number, style: string][]} frames
   */
  moves(frames, timing = "linear") {
    const name = `a${this.rules.length}`;
    const keys = frames.map(([second, style]) =>
      `${
        Number((100 * Math.min(second, ANIMATION_SECONDS) / ANIMATION_SECONDS).toFixed(2))
      }%{${style}}`
    );
    this.rules.push(
      `.${name}{animation:${name} ${ANIMATION_SECONDS}s ${timing} infinite}@keyframes ${name}{${
        keys.join("")
      }}`,
    );
    return `class="${name}"`;
  }

  /**
   * Wraps `markup` in a group that is visible only from second `from` to second `to`.
   * @param {number} from
   * @param {number} to
   * @param {string} markup
   */
  between(from, to, markup) {
    if (to <= from) return "";
    const moves = this.moves(
      [[0, "opacity:0"], [from, "opacity:1"], [to, "opacity:0"]],
      "step-end",
    );
    return `<g ${moves}${to < ANIMATION_SECONDS ? ' opacity="0"' : ""}>${markup}</g>`;
  }

  /**
   * Renders each of `states` with `draw`, and shows each result until the next state begins.
   *
   * @template {{ t: number }} S
   * @param {readonly S[]} states
   * @param {(state: S) => string} draw
   */
  inTurn(states, draw) {
    const changes = states.map((state) => ({ t: state.t, markup: draw(state) }))
      .filter(({ markup }, i, all) => markup !== all[i - 1]?.markup);
    return changes.map(({ t, markup }, i) =>
      markup && this.between(this.second(t), this.second(changes[i + 1]?.t ?? Infinity), markup)
    ).join("");
  }
}

/**
 * Renders a follower's timeout arc, which each heartbeat refills and which empties at the timeout.
 * @param {AnimationTimeline} film
 * @param {readonly number[]} beats
 */
function renderTimeoutArc(film, beats) {
  /** @param {number} t @param {number} since @returns {[number, string]} */
  const frame = (t, since) => [
    film.second(t),
    `stroke-dashoffset:${Math.round(Math.min(100, 100 * (t - since) / ELECTION_TIMEOUT_MS))}`,
  ];
  const frames = beats.flatMap((beat, i) => {
    const next = Math.min(beats[i + 1] ?? Infinity, film.to);
    if (next < film.from || beat > film.to) return [];
    const bends = [beat + ELECTION_TIMEOUT_MS, ...film.steps.map(({ t }) => t)].filter((t) =>
      t > beat && t < next
    );
    const [second, style] = frame(next, beat);
    return [
      frame(Math.max(beat, film.from), beat),
      ...bends.map((t) => frame(t, beat)),
      /** @type {[number, string]} */ ([second - 0.01, style]),
    ];
  });
  return `<circle r="35" fill="none" stroke-width="6" pathLength="100" stroke-dasharray="100" transform="rotate(-90)" ${
    film.moves(frames)
  }/>`;
}

/**
 * Renders a peer's disc for the whole run, centered on the origin.
 * @param {AnimationTimeline} film
 * @param {string} peer
 * @param {readonly Event[]} events
 */
function renderPeer(film, peer, events) {
  const own = events.filter((event) => event.peer === peer);
  const heartbeats = new Set(
    events.filter(({ data }) => data?.message === "heartbeat").map(({ data }) => data.mid),
  );
  const beats = own.filter(({ kind, data }) =>
    kind === "message.received" && heartbeats.has(data.mid)
  );
  const ring = renderTimeoutArc(film, beats.map(({ t }) => t));
  /** @param {keyof typeof COLOURS} colour */
  const number = (colour, y = 10) =>
    `<text y="${y}" font-size="29" ${paint("fill", colour)}>${peer.at(-1)}</text>`;
  const states = own.filter(({ kind }) => /^(peer\.role|fault\.crash|election\.count)$/.test(kind));
  return `<circle r="43" ${paint("fill", "paper")}/>` +
    film.inTurn(states, ({ kind, role, epoch, data }) => {
      const colour = colourOf(epoch);
      if (kind === "fault.crash") {
        return `<circle r="28" fill="none" stroke-width="2.5" stroke-dasharray="5 6" ${
          paint("stroke", "quiet")
        }/>${number("quiet")}`;
      }
      if (role === "tracker") {
        return `<circle r="38" ${paint("fill", colour)}/>${
          number("paper")
        }<text y="59" font-size="16" ${paint("fill", colour)}>tracker</text>`;
      }
      if (role === "candidate") {
        const positions = [0, 1, 2].map((i) =>
          `<circle cx="${20 * i - 20}" cy="20" r="7" stroke-width="2" ${paint("stroke", colour)} ${
            paint("fill", i < data.votes ? colour : "card")
          }/>`
        );
        return `<circle r="49" stroke-width="4" ${paint("fill", "card")} ${
          paint("stroke", colour)
        }/>${number(colour, -2)}${positions.join("")}`;
      }
      return `<circle r="35" fill="none" stroke-width="6" stroke-opacity=".2" ${
        paint("stroke", "quiet")
      }/><g ${paint("stroke", colour)}>${ring}</g>` +
        `<circle r="27" ${paint("fill", "card")}/>${number(colour)}`;
    });
}

/**
 * Renders each heartbeat and vote message as a moving dot.
 * @param {AnimationTimeline} film
 * @param {readonly Event[]} events
 * @param {Map<string, string[]>} positions
 */
function renderMessages(film, events, positions) {
  const sent = new Map(
    events.filter(({ kind }) => kind === "message.sent").map((event) => [event.data.mid, event]),
  );
  return events.filter(({ kind }) => kind === "message.received").map((got) => {
    const from = sent.get(got.data.mid);
    const radius = { heartbeat: 5, vote: 7, vote_reply: 7 }[String(from?.data.message)];
    if (from === undefined || radius === undefined || from.t < film.from || got.t > film.to) {
      return "";
    }
    if (film.steps.find(({ t }) => t > from.t)?.hurried) return "";
    // Show each message for at least half a second, so that the eye can follow it.
    const [leaves, arrives] = [
      Math.min(film.second(from.t), film.second(got.t) - 0.5),
      film.second(got.t),
    ];
    if (leaves < 0) return "";
    /** @param {Event} event */
    const at = ({ peer }) => `transform:translate(${positions.get(peer)?.join("px,")}px)`;
    const moves = film.moves([
      [0, at(from)],
      [leaves, at(from)],
      [arrives, at(got)],
      [ANIMATION_SECONDS, at(got)],
    ]);
    return film.between(
      leaves,
      arrives,
      `<circle r="${radius}" ${paint("fill", colourOf(from.epoch))} ${moves}/>`,
    );
  }).join("");
}

/**
 * Returns the animated SVG for `events`.
 * @param {readonly Event[]} events
 * @param {keyof typeof LAYOUTS} layout
 */
export function movingPicture(events, layout) {
  const { width, height, ring, words: [x, y], anchor, size } = LAYOUTS[layout];
  const film = new AnimationTimeline(planSteps(events));
  const peers = [
    ...new Set(events.filter(({ kind }) => kind === "peer.role").map(({ peer }) => peer)),
  ].sort();
  const positions = new Map(peers.map((peer, i) => {
    const turn = 2 * Math.PI * i / peers.length;
    return [peer, [
      formatCoordinate(120 * Math.sin(turn)),
      formatCoordinate(-120 * Math.cos(turn)),
    ]];
  }));
  const table = film.inTurn(
    events.filter(({ kind }) => kind === "election.win" || kind === "fault.crash"),
    ({ kind, epoch }) =>
      `<circle r="120" fill-opacity=".13" ${
        paint("fill", kind === "fault.crash" ? "quiet" : colourOf(epoch))
      }/>`,
  );
  const discs = peers.map((peer) =>
    `<g transform="translate(${positions.get(peer)})">${renderPeer(film, peer, events)}</g>`
  );
  const dots = renderMessages(film, events, positions);
  const words = film.inTurn(
    film.steps,
    ({ says }) =>
      says.map((line, i) =>
        `<text x="${x}" y="${formatCoordinate(y + 1.25 * size * i)}">${line}</text>`
      ).join(
        "",
      ),
  );
  const dark = Object.values(COLOURS).flatMap(([light, dark]) =>
    ["fill", "stroke"].map((what) => `[${what}="${light}"]{${what}:${dark}}`)
  );
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" font-family="system-ui,Helvetica,Arial,sans-serif" font-weight="700" text-anchor="middle">
<title>Five peers: the tracker crashes, and the others elect a new tracker.</title>
<style>
@media(prefers-color-scheme:dark){${dark.join("")}}
@media(prefers-reduced-motion:reduce){*{animation:none!important}}
${film.rules.join("\n")}
</style>
<rect width="${width}" height="${height}" rx="16" ${paint("fill", "paper")}/>
<g transform="translate(${ring})">${table}${dots}${discs.join("\n")}</g>
<g text-anchor="${anchor}" font-size="${size}" ${paint("fill", "ink")}>${words}</g>
</svg>
`;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  writeFileSync(join(root, "docs/pictures/crash.svg"), movingPicture(run(), "wide"));
}
