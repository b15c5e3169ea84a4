// The entry point of the live page, which shows a running cluster.

import { render } from "preact";
import type { LiveStart } from "../../write_live_page.ts";
import { App } from "../app.tsx";
import { readJson } from "../islands.ts";
import { PageState } from "../state/page_state.ts";
import { Follow } from "./follow.ts";
import { LiveSource } from "./live_source.ts";
import { Panels } from "./panels.tsx";

const start = readJson<LiveStart>("start");
const source = new LiveSource(start);
const stage = new PageState(source);
// A visitor's first crash shows a restart. Without restarts, only a held crash can be healed.
if (start.plan.restart !== false) stage.faultDuration.value = "default";
const { player } = stage;
const follow = new Follow(player, source);
stage.returnToPresent = () => follow.now();

render(
  <App stage={stage}>
    <Panels source={source} player={player} />
  </App>,
  document.getElementById("app")!,
);
