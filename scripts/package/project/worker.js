// The actor that the package checks run in worker threads.
import { actor } from "troupe/actor";

export default actor(() => ({ echo: (value) => value }));
