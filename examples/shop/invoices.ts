/** The worker of the shop's pool. A delay stands for the work of rendering an invoice. */
import { actor, type ActorDefinition } from "../../src/mod.ts";

type Invoices = { render(order: number): Promise<string> };

const invoices: ActorDefinition<void, Invoices> = actor((ctx): Invoices => ({
  async render(order) {
    await ctx.sleep(45);
    return `Invoice ${order}`;
  },
}));

export default invoices;
