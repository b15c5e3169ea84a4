// The entry point of the live page, which shows a running cluster.

import { render } from "preact";
import type { LiveStart } from "../../write_live_page.ts";
import { App } from "../app.tsx";
import { readJson } from "../islands.ts";
import { PageState } from "../state/page_state.ts";
import { Follow } from "./follow.ts";
import { LiveSource } from "./live_source.ts";
import { Panels } from "./panels.tsx";

const { name, supervisor, restartsPeers } = readJson<LiveStart>("start");
const source = new LiveSource(name, supervisor);
const stage = new PageState(source);
// A visitor's first crash shows a restart. Without restarts, only a held crash can be healed.
if (restartsPeers) stage.faultDuration.value = "default";
const { player } = stage;
const follow = new Follow(player, source);

render(
  <App stage={stage}>
    <Panels source={source} player={player} follow={follow} />
  </App>,
  document.getElementById("app")!,
);
