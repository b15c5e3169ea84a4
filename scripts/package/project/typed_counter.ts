// An actor in TypeScript.
export { default } from "./counter.js";
export const start: number = 0;
