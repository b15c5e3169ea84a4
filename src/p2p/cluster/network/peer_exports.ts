// The methods that peers on other machines may call, with the schemas of their arguments and
// replies.

import * as z from "zod";
// Import individual modules instead of `peer/mod.ts`, which would load the whole peer
// implementation into the networking thread.
import { PEER_PREFIX, peerName } from "../../peer/directory.ts";
// Registers the error classes of peers, so that errors keep their class when the gateway decodes them.
import "../../peer/errors.ts";
import type { PeerProtocol } from "../../peer/mod.ts";
import { CLEAR } from "../../../actors/runtime/core/faults/fault_rules.ts";
import { ENTRY_KINDS } from "../../sharing/catalogue/record.ts";
import { MAX_BUNDLE_FILES } from "../../sharing/upload/bundle.ts";
import { MANIFEST_LIMITS, MAX_NAMES_PER_REQUEST, MAX_PEERS } from "../../sharing/limits.ts";
import { peerOf } from "../../../distributed/voter/voter_id.ts";
import type { ExportPolicy, RemoteMethod } from "../../../distributed/net/remote/export_policy.ts";
import { faultAgentName } from "../../../distributed/net/gateway_api.ts";
import { DOWNLOAD_KEY } from "../../peer/wire.ts";

/**
 * The maximum number of file versions in one reply. A reply lists up to 1,000 file names, and each
 * name can have many versions.
 */
const MAX_VERSIONS_PER_REPLY = 100_000;

const epoch = z.number().int().nonnegative();
const text = z.string().max(4_096);
const id = z.string().min(1).max(512);
const buffer = z.number().int().positive().max(MANIFEST_LIMITS.maxChunkSize);
const change = z.union([z.strictObject({ add: id }), z.strictObject({ remove: id })]);
const nothing = z.tuple([]);

const peers = z.array(id).max(MAX_PEERS);

const found = z.array(z.object({
  name: text,
  size: z.number().int().nonnegative(),
  fileId: id,
  holders: peers,
  partial: z.record(id, z.number().nonnegative()).optional(),
  copy: z.literal(true).optional(),
  owners: peers.optional(),
  gone: z.literal(true).optional(),
  kind: z.enum(ENTRY_KINDS).optional(),
  text: text.optional(),
  shown: text.optional(),
  mtime: z.number().min(-8.64e15).max(8.64e15).optional(),
  mode: z.number().int().min(0).max(0o777).optional(),
  origin: z.object({ by: id, n: epoch, dir: id.optional() }).optional(),
})).max(MAX_VERSIONS_PER_REPLY);

/** The schema of the fields that describe how complete a tracker's index is. */
const known = { complete: z.boolean(), listed: z.boolean(), missing: peers };

/**
 * The schema of a position in the tracker's change feed. A cursor contains a tracker's ID, a number
 * and at most one file name.
 */
const cursor = z.string().max(8_192);
/** The number of pages that a request for a page of a listing skips. */
const skip = z.number().int().nonnegative().optional();

const applied = z.object({ kind: id, receipt: text.optional() });
const config = z.object({ epoch, version: epoch, voters: peers.min(1), generation: id.optional() });

/**
 * Returns the call rules for a method of the fault agent, the actor that handles fault injection
 * requests from other machines. The first two arguments of every such method identify the calling
 * machine. Pass the schemas of the remaining arguments.
 */
const faultAgentMethod = (...argSchemas: readonly z.ZodType[]): RemoteMethod => ({
  args: z.tuple([id, z.null(), ...argSchemas]),
  actingFor: ([by]) => faultAgentName(by as string),
  callerIndex: 1,
});

/** The schema of a link fault's parameters, derived from the types of their defaults. */
const linkFault = z.strictObject(Object.fromEntries(
  Object.entries(CLEAR).map(([name, usual]) => [
    name,
    (typeof usual === "boolean" ? z.boolean() : z.number().nonnegative()).optional(),
  ]),
)).extend({ only: z.array(id).optional(), ordered: z.boolean().optional() });
const linksFault = z.discriminatedUnion("verb", [
  z.strictObject({ verb: z.literal("link"), from: peers, to: peers, fault: linkFault }),
  z.strictObject({
    verb: z.literal("partition"),
    peers,
    groups: z.array(peers).max(MAX_PEERS),
    oneWay: z.boolean(),
  }),
]);

/**
 * The peer methods that only the local machine may call. The compiler requires every other method
 * to have an entry in the export policy.
 */
type LocalOnlyMethod =
  | "bypassTracker"
  | "openRequests"
  | "renew"
  | "force"
  | "search"
  | "network"
  | "files"
  | "refresh"
  | "share"
  | "unshare"
  | "sharedPaths"
  | "countHidden"
  | "verify"
  | "download"
  | "downloadFolder"
  | "cancel"
  | "unfollow"
  | "limit"
  | "campaign"
  | "timing"
  | "fault";

type Methods =
  & ExportPolicy["methods"]
  & Record<Exclude<keyof PeerProtocol, LocalOnlyMethod>, RemoteMethod>;

/**
 * The export policy of a cluster. Remote peers may call only the methods that peers call on each
 * other. They cannot start downloads on a peer's behalf, and must inject faults through the fault
 * agent.
 */
export const PEER_EXPORT_POLICY: ExportPolicy = {
  prefix: "p2p.",
  peers: PEER_PREFIX,
  adviceIfNotShared: "Use a peer of this machine, or make the call on the machine of that peer",
  owns(machine, name) {
    if (name === faultAgentName(machine)) return true;
    if (!name.startsWith(PEER_PREFIX)) return false;
    const peer = name.slice(PEER_PREFIX.length);
    const dash = peer.lastIndexOf("-");
    return peer.slice(0, dash) === machine && /^[1-9]\d{0,2}$/.test(peer.slice(dash + 1));
  },
  methods: {
    elect: {
      // The receiving peer validates the election message itself.
      args: z.tuple([id, z.unknown()]),
      tell: true,
      actingFor: ([voter]) => peerName(peerOf(voter as string)),
    },
    outlive: { args: nothing },
    subscribe: { args: z.tuple([id]), actingFor: ([peer]) => peerName(peer as string) },
    resign: { args: z.tuple([epoch]) },
    reconfigure: { args: z.tuple([epoch, change]), answer: peers },
    announce: {
      args: z.tuple([epoch, id, z.null(), z.unknown()]),
      answer: applied,
      actingFor: ([, peer]) => peerName(peer as string),
      callerIndex: 2,
    },
    find: {
      args: z.tuple([epoch, text]),
      answer: z.object({ by: id, found, ...known }),
    },
    page: {
      args: z.tuple([epoch, text, skip]),
      answer: z.object({ found, more: z.boolean(), last: text, ...known }),
    },
    changesSince: {
      args: z.tuple([epoch, text, cursor, skip]),
      // This schema only checks that `rows` is a string. The peer that requested the changes
      // validates the string's content.
      answer: z.object({
        cursor,
        reset: z.boolean(),
        more: z.boolean(),
        rows: z.string(),
        vacant: z.array(text).max(MAX_VERSIONS_PER_REPLY),
        tombstones: z.string(),
        shares: z.array(z.tuple([id, id])).max(MAX_VERSIONS_PER_REPLY),
        ...known,
      }),
    },
    holders: { args: z.tuple([epoch, id]), answer: peers },
    // The manifest and the chunk data have no schema here, because the downloading peer validates
    // them.
    manifest: { args: z.tuple([id]) },
    have: { args: z.tuple([id]), answer: z.string() },
    chunk: {
      args: z.tuple([id, epoch, buffer]),
      answer: z.object({ length: epoch }),
      metaKey: DOWNLOAD_KEY,
      lent: 2,
      filled: (answer) => (answer as { readonly length: number }).length,
    },
    queued: { args: nothing, answer: z.boolean(), whileReceiving: true },
    uploadState: {
      args: nothing,
      answer: z.union([z.boolean(), z.enum(["sending", "reading"])]),
      whileReceiving: "sending",
    },
    prioritize: { args: z.tuple([id, z.number()]) },
    owns: { args: z.tuple([z.array(text).max(MAX_NAMES_PER_REQUEST)]), answer: z.boolean() },
    catchUp: { args: z.tuple([text, z.boolean().optional()]) },
    bundle: {
      args: z.tuple([z.array(id).max(MAX_BUNDLE_FILES), buffer]),
      answer: z.object({
        lengths: z.array(z.number().int().min(-1)).max(MAX_BUNDLE_FILES),
        mtimes: z.array(z.number()).max(MAX_BUNDLE_FILES),
        executables: z.array(z.boolean()).max(MAX_BUNDLE_FILES),
      }),
      metaKey: DOWNLOAD_KEY,
      lent: 1,
      filled: (answer) =>
        (answer as { readonly lengths: readonly number[] }).lengths
          .reduce((sum, length) => sum + Math.max(0, length), 0),
    },
    status: { args: nothing },
    crash: faultAgentMethod(id, z.string().regex(/^[a-z]{1,16}$/), z.boolean()),
    restart: faultAgentMethod(id),
    stop: faultAgentMethod(id),
    disturb: faultAgentMethod(epoch, linksFault),
    undone: faultAgentMethod(id, epoch),
    standing: { args: nothing, answer: z.object({ voter: id, lost: z.boolean(), epoch, config }) },
  } satisfies Methods,
};
