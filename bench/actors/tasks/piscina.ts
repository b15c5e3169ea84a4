import { move } from "piscina";
import { large as work } from "./work.ts";

export { objects, small } from "./work.ts";
export const large = (bytes: ArrayBuffer): unknown => move(work(bytes));
