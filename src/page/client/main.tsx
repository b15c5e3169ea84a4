import { render } from "preact";
import { readJson, readPacked } from "../../lab/report/client/islands.ts";
import type { Start } from "../write_page.ts";
import { namesPlace, placeIn } from "./address.ts";
import { App } from "./app.tsx";
import { wakeFigures } from "./figures.ts";
import { KeptSource } from "./kept_source.ts";
import { SimulatedSource } from "./simulated_source.ts";
import { Stage } from "./stage.ts";

const { score, experiments, opening, kept: [first, ...others] } = readJson<Start>("start");
const simulator = (): Promise<Blob> => readPacked("simulator").blob();
// Waiting, if only for what is there, would leave the first picture empty.
const place = location.hash === "" ? undefined : await placeIn(location.hash);
const source = first !== undefined
  ? new KeptSource(simulator, [first, ...others], (i) => readPacked(`run-${i}`).text())
  : place === undefined
  ? new SimulatedSource(simulator, score, opening)
  : new SimulatedSource(simulator, place.score);
const stage = new Stage(source, place?.t ?? (first && 0));
if (first !== undefined) {
  if (place === undefined) stage.lookFirst();
  else stage.open(place);
}
render(
  <App stage={stage} experiments={experiments} heading={first?.run.name} />,
  document.getElementById("app")!,
);
wakeFigures();
if (place === undefined && namesPlace(location.hash)) {
  alert(
    "This link was cut off on its way, so the page shows its own run. Ask for the scenario as a file.",
  );
}
addEventListener("hashchange", () => {
  void placeIn(location.hash).then((place) => place && stage.open(place));
});
