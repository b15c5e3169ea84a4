// Machines of one name find each other by multicast DNS, on every interface: the default route may be missing, or lead into a VPN.
import { BlockList, isIP } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";
import { networkInterfaces } from "node:os";
import type { Address } from "./address.ts";
import { addressText } from "./address.ts";

/** Milliseconds between two questions, and the least between two answers on an interface: one answer is heard by all who asked. */
const EVERY = { question: 2_000, answer: 1_000 };

/** The part that is used of a record of DNS. */
interface DnsRecord {
  readonly name: string;
  readonly type: string;
  readonly data?: unknown;
  readonly ttl?: number;
}

/** A socket of the package multicast-dns. */
interface Speaker {
  on(event: "query", on: (packet: { readonly questions: readonly DnsRecord[] }) => void): void;
  on(event: "response", on: (packet: { readonly answers: readonly DnsRecord[] }) => void): void;
  on(event: "error", on: () => void): void;
  query(questions: readonly DnsRecord[]): void;
  respond(answers: readonly DnsRecord[]): void;
  destroy(): void;
}

/** The part that is used of that package. */
export interface Multicast {
  default(options: Readonly<Record<string, string>>): Speaker;
}

/**
 * The addresses in the `answers` to a question for `service` that are on one of the `links` of this machine: anybody there may say anything, and
 * is not to have it call hosts elsewhere.
 */
export function addressesIn(
  answers: readonly DnsRecord[],
  service: string,
  links: readonly Pick<NetworkInterfaceInfo, "cidr">[],
): string[] {
  const near = new BlockList();
  for (const { cidr } of links) {
    const [host = "", bits] = cidr?.split("/") ?? [];
    if (isIP(host) !== 0) near.addSubnet(host, Number(bits), familyOf(host));
  }
  const texts = answers.filter(({ type, name }) => type === "TXT" && name.endsWith(`.${service}`))
    .flatMap(({ data }) => Array.isArray(data) ? data.map(String) : []);
  return texts.flatMap((text) => {
    const [, host = "", digits] = /^dnsaddr=\/ip[46]\/([\da-f.:]+)\/tcp\/(\d+)/.exec(text) ?? [];
    const port = Number(digits);
    const fits = isIP(host) !== 0 && port > 0 && port < 2 ** 16 && near.check(host, familyOf(host));
    return fits ? [addressText({ host, port })] : [];
  });
}

function familyOf(host: string): "ipv4" | "ipv6" {
  return host.includes(":") ? "ipv6" : "ipv4";
}

/** Asks who is there, and answers. The records are those of libp2p's own discovery, which older versions speak. */
export class LocalNetwork {
  readonly #multicast: Multicast;
  readonly #service: string;
  readonly #key: string;
  readonly #listeners: { readonly own: readonly Address[] };
  /** By the interface, as the package names it. */
  readonly #speakers = new Map<string, Speaker>();
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(
    multicast: Multicast,
    net: string,
    key: string,
    listeners: { readonly own: readonly Address[] },
  ) {
    this.#multicast = multicast;
    this.#service = `_troupe-${net}._udp.local`;
    this.#key = key;
    this.#listeners = listeners;
  }

  /** As `found` of an engine. */
  start(on: (address: string) => void, answers: () => boolean): void {
    const ask = (): void => {
      const present = interfaces();
      for (const [name, speaker] of this.#speakers) {
        if (!present.includes(name) && this.#speakers.delete(name)) speaker.destroy();
      }
      for (const name of present) {
        if (!this.#speakers.has(name)) this.#speakers.set(name, this.#speaker(name, on, answers));
        this.#speakers.get(name)?.query([{ name: this.#service, type: "PTR" }]);
      }
    };
    this.#timer = setInterval(ask, EVERY.question);
    ask();
  }

  #speaker(name: string, on: (address: string) => void, answers: () => boolean): Speaker {
    const speaker = this.#multicast.default(
      isIP(name) === 4
        ? { interface: name, bind: "0.0.0.0" }
        : { interface: name, bind: "::", type: "udp6", ip: "ff02::fb" },
    );
    let answeredAt = -Infinity;
    // It is made anew at the next question.
    speaker.on("error", () => void (this.#speakers.delete(name) && speaker.destroy()));
    speaker.on("query", ({ questions }) => {
      if (!questions.some(({ name }) => name === this.#service) || !answers()) return;
      if (performance.now() - answeredAt < EVERY.answer) return;
      answeredAt = performance.now();
      speaker.respond(this.#records());
    });
    speaker.on("response", ({ answers }) => {
      if (!answers.some(({ name }) => name === this.#service)) return;
      const links = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
      for (const address of addressesIn(answers, this.#service, links)) on(address);
    });
    return speaker;
  }

  #records(): DnsRecord[] {
    const name = `${this.#key}.${this.#service}`;
    const places = this.#listeners.own.map(({ host, port }) => ({
      name,
      type: "TXT",
      ttl: 120,
      data: `dnsaddr=/ip${isIP(host)}/${host}/tcp/${port}/p2p/${this.#key}`,
    }));
    return [{ name: this.#service, type: "PTR", ttl: 120, data: name }, ...places];
  }

  close(): void {
    clearInterval(this.#timer);
    for (const speaker of this.#speakers.values()) speaker.destroy();
    this.#speakers.clear();
  }
}

/** Each interface that is up, by its IPv4 address, or as `::%eth0` where it has none; the loopback where there is no other. */
function interfaces(): string[] {
  const all = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) => {
    const outer = addresses.filter(({ internal }) => !internal);
    if (outer.length === 0) return [];
    return [outer.find(({ address }) => isIP(address) === 4)?.address ?? `::%${name}`];
  });
  return all.length > 0 ? all : ["127.0.0.1"];
}
