/** A key for each prompt, and a queue that shares a model's token limit between tenants. */
import { actor, jobQueue, Refusal, refuse } from "../../src/mod.ts";
import type { ActorDefinition, JobAttempt, JobQueue, KeyedStorage } from "../../src/mod.ts";

export type Prompt = { tenant: string; text: string; maxOutputTokens: number };
/** Sends one request. It must pass on the attempt's `signal` and `idempotencyKey`. */
export type Post = (prompt: Prompt, attempt: JobAttempt) => Promise<Response>;

export interface Completion {
  submit(prompt: Prompt): void;
  result(): { status: string; text: string };
}

const BUDGET = { max: 14_000, per: 10_000 }; // below 100,000 tokens per minute
const TIMEOUT = 120_000; // must exceed the provider's own time limit for a request

/** An estimate. Use your provider's tokenizer if it has one. */
const countTokens = (prompt: Prompt) => Math.ceil(prompt.text.length / 3) + prompt.maxOutputTokens;

function findProblem(prompt: Prompt): string | undefined {
  if (typeof prompt !== "object" || prompt === null) return "The prompt is invalid.";
  const { tenant, text, maxOutputTokens } = prompt;
  if (typeof tenant !== "string" || tenant.length > 200) return "The tenant is invalid.";
  if (typeof text !== "string") return "The text is invalid.";
  if (!Number.isInteger(maxOutputTokens) || maxOutputTokens < 1) return "The limit is invalid.";
  return countTokens(prompt) > BUDGET.max ? "The prompt is too long." : undefined;
}

async function readAnswer(response: Response): Promise<string> {
  const text = await response.text();
  if (response.ok) return text;
  if ([400, 413, 422].includes(response.status)) refuse(`The prompt was rejected: ${text}`);
  const error = new Error(`The provider replied with status ${response.status}`);
  if (response.status !== 429) throw error;
  const header = response.headers.get("retry-after") ?? ""; // seconds, or a date
  const ms = /^[\d.]+$/.test(header) ? 1_000 * Number(header) : Date.parse(header) - Date.now();
  throw Object.assign(error, { retryAfter: ms > 0 ? ms : 10_000 }); // pauses the whole queue
}

export const createModelQueue = (storage: KeyedStorage): JobQueue =>
  jobQueue({
    name: "model",
    storage,
    concurrency: 18, // a margin below 20
    reserved: 4,
    holdAborted: TIMEOUT, // the provider may continue a request that a crash has aborted
    budget: BUDGET,
    retryAfterPauses: "queue",
  });

export const createCompletion = (
  model: JobQueue,
  post: Post,
): ActorDefinition<string, Completion> =>
  actor(async (ctx) => {
    const state = await ctx.state({ status: "new", text: "" });
    const answer = ctx.job("answer", {
      queue: model,
      concurrency: Infinity,
      group: (prompt: Prompt) => prompt.tenant,
      cost: countTokens,
      run: async (prompt, attempt) => readAnswer(await post(prompt, attempt)),
      done: (text) => state.value = { status: "done", text },
      failed(error) {
        const text = error instanceof Refusal ? error.message : "The model did not answer.";
        state.value = { status: "failed", text };
      },
      timeout: TIMEOUT,
    });
    return {
      submit(prompt: Prompt) {
        if (state.value.status !== "new") return; // makes submit() safe to repeat
        const problem = findProblem(prompt);
        state.value = { status: problem ? "failed" : "waiting", text: problem ?? "" };
        if (!problem) answer.start(prompt);
      },
      result: () => state.value,
    };
  });
