// Takes a simulated machine to a second network and back, and checks that nothing crosses over.

import { checkAgreement, sampleFiles } from "./checks.ts";
import type { MachineFaultAction } from "./fault_actions.ts";
import type { FailedCheck } from "./fuzz_run.ts";
import type { MachineOptions, SimulatedMachine, SimulatedMachines } from "./machines.ts";

/** The machine that creates the second network. */
const HOST = "host";
/** The time in which machines exchange their member lists and announce their files. */
const SETTLE_MS = 1_000;

/** Returns what `machine` knows, such as `file m1.txt`, `member m2` and `ban eve`. */
async function knowledgeOf(machine: SimulatedMachine): Promise<string[]> {
  const { connected, absent, refused } = await machine.machines.list();
  return [
    ...(await machine.peer(1).files()).map(({ name }) => `file ${name}`),
    ...[...connected, ...absent].map(({ name }) => `member ${name}`),
    ...refused.map(({ name }) => `ban ${name}`),
  ];
}

/**
 * Restarts the machine `visitor` in a network with another passphrase, and then with its usual
 * `options`. Both networks have a ban, and the visitor has downloads from both.
 *
 * @param home the names of the running machines, including `visitor`
 */
export async function checkVisit(
  machines: SimulatedMachines,
  home: readonly string[],
  visitor: string,
  options: MachineOptions,
  { graceful, sameAddress }: MachineFaultAction & { readonly does: "visit" },
): Promise<FailedCheck[]> {
  const restart = async (more: MachineOptions): Promise<SimulatedMachine> => {
    const folder = await (graceful ? machines.stop(visitor) : machines.kill(visitor));
    return await machines.start(visitor, { ...options, ...more }, folder);
  };
  const failures: FailedCheck[] = [];
  const checkEach = async (names: readonly string[], isForeign: (fact: string) => boolean) => {
    await machines.advance(SETTLE_MS);
    for (const name of names) {
      const facts = (await knowledgeOf(machines.get(name))).filter(isForeign).join(", ");
      if (facts === "") continue;
      failures.push({ check: "networks-apart", message: `${name} has another network's ${facts}` });
    }
  };
  const stateOf = async (machine: SimulatedMachine): Promise<string[]> => [
    ...(await knowledgeOf(machine)).filter((fact) => !fact.startsWith("member")),
    `vote record ${(await machine.peer(1).status()).voter}`,
  ];

  const passphrase = "the passphrase of the second network";
  const host = await machines.start(HOST, { passphrase, files: sampleFiles(HOST) });
  await host.ban("mallory");
  await machines.get(visitor).ban("eve");
  const before = await stateOf(machines.get(visitor));
  const join = [...sameAddress ? options.join ?? [] : [], HOST];
  await (await restart({ passphrase, join })).peer(1).download(`${HOST}.txt`);
  const second = [`file ${HOST}.txt`, `member ${HOST}`, "ban mallory"];
  const own = [`file ${visitor}.txt`, `member ${visitor}`];
  await checkEach([HOST, visitor], (fact) => !second.includes(fact) && !own.includes(fact));

  await restart({});
  failures.push(...await checkAgreement(machines, home));
  await checkEach(home, (fact) => second.includes(fact));
  const after = await stateOf(machines.get(visitor));
  const lost = before.filter((fact) => !after.includes(fact)).join(", ");
  if (lost === "") return failures;
  return [...failures, { check: "return", message: `${visitor} returned without its ${lost}` }];
}
