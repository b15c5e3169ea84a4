import { actor, createSystem, keyed, sqliteStorage, supervisor } from "troupe";

const wallet = actor(async (ctx) => {
  const balance = await ctx.state(100);
  return {
    pay(to, amount) { // the message and the debit are saved together
      ctx.registry.via(wallets, to).send.credit(amount);
      return balance.value -= amount;
    },
    credit: (amount) => balance.value += amount,
  };
});
const storage = sqliteStorage("bank.db");
const wallets = keyed({ name: "wallet", start: wallet, storage });
const system = await createSystem({ root: supervisor({}, [wallets]) });
const ada = system.registry.via(wallets, "ada");
console.log(await ada.ask.pay("bob", 30)); // 70
await system.shutdown();
