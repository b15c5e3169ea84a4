import Tinypool from "tinypool";
import { large as work } from "./work.ts";

export { objects, small } from "./work.ts";
export const large = (bytes: ArrayBuffer): unknown => Tinypool.move(work(bytes));
