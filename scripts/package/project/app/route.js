// A Next.js route, from which the tracers start.
import { createSystem } from "troupe";
import { actor } from "troupe/actor";
import { storyPage } from "troupe/lab";

export const GET = () => Response.json([createSystem, actor, storyPage].map(({ name }) => name));
