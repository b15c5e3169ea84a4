/**
 * The cases about calls from test/actors/conformance/threads, with the called actor as a key.
 *
 * @module
 */
import { runOn } from "../threads/host.ts";
import { keys } from "./host.ts";

runOn(keys());
await import("../threads/calls.int.test.ts");
