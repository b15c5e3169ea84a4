// An actor that Node.js 20 can load only with tsx.
export { default } from "./counter.js";
export const start: number = 0;
