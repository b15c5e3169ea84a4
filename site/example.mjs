import { actor, createSystem, keyed, sqliteStorage, supervisor } from "troupe/actor";

const wallet = actor(async (ctx) => {
  const balance = await ctx.state(100);
  return {
    pay(to, amount) {
      balance.value -= amount;
      ctx.registry.via(wallets, to).send.credit(amount); // saved with the debit
      return balance.value;
    },
    credit: (amount) => balance.value += amount,
  };
});
const wallets = keyed({ name: "wallet", start: wallet, storage: sqliteStorage("bank.db") });
const system = await createSystem({ root: supervisor({}, [wallets]) });

console.log(await system.registry.via(wallets, "ada").ask.pay("bob", 30)); // 70
await system.shutdown();
