import { allocateBytes } from "@revoada/utils";
import { NewerCommandError } from "../errors.ts";

/**
 * Which part of the one machine a command is for. The numbers are the wire format and never change their meaning. A release stops at a
 * kind that it does not know.
 *
 * @internal
 */
export const commandKinds = {
  genesis: 1,
  formation: 2,
  seal: 3,
  token: 4,
  catalog: 5,
  decided: 6,
  cosignature: 7,
  /** A catalog command that involves leases. */
  leases: 8,
  /** An operator's order that waits for an approval, or is dropped. */
  order: 9,
  /** Drops an archived part of the chain. */
  drop: 10,
  /** A catalog command that holds a batch of puts. */
  puts: 11,
  /** A catalog command that stores fingerprints of values. */
  fingerprints: 12,
  /** A batch of puts whose hints replicas trust. */
  hints: 13,
  /** Commits the name of a node. */
  name: 14,
  /** Follows a recovery, and skips the revisions that lost entries may have had. */
  skip: 15,
  /** Restricts nodes with a role limit. */
  rights: 16,
  /** A catalog command for a key space. */
  spaces: 17,
  /** Like `spaces`, and lets key spaces move into trees of their own. */
  spaceTrees: 18,
  /** Like `skip`, with the time that decides how far. */
  timedSkip: 19,
  /** A catalog command that commits a restore, and skips revisions like `timedSkip`. */
  timedRestore: 20,
  /** Raises the cluster version. */
  clusterVersion: 21,
} as const;
export type CommandKind = keyof typeof commandKinds;

/** The kinds that the catalog applies. They differ in which releases know them, and in who may propose them. */
const catalogKinds = [
  "catalog",
  "leases",
  "puts",
  "fingerprints",
  "hints",
  "spaces",
  "spaceTrees",
  "timedRestore",
] as const;
export type CatalogKind = (typeof catalogKinds)[number];

export function isCatalogKind(kind: CommandKind): kind is CatalogKind {
  return catalogKinds.includes(kind as CatalogKind);
}

const envelopeVersion = 1;
const names: readonly (CommandKind | undefined)[] = Array.from({ length: 256 }, (_, kind) =>
  (Object.keys(commandKinds) as CommandKind[]).find((name) => commandKinds[name] === kind),
);

/**
 * A command as it stands in the log: version, kind, body.
 *
 * @internal
 */
export function sealEnvelope(kind: CommandKind, body: Uint8Array): Uint8Array {
  const bytes = allocateBytes(body.length + 2);
  bytes[0] = envelopeVersion;
  bytes[1] = commandKinds[kind];
  bytes.set(body, 2);
  return bytes;
}

/** Tells replicas to hash their state. It is an empty catalog command, which every release applies without effect. */
export function hashMarker(): Uint8Array {
  return sealEnvelope("catalog", new Uint8Array(0));
}

export function isHashMarker(command: Uint8Array): boolean {
  return command.length === 2 && command[1] === commandKinds.catalog;
}

/**
 * Opens a command of the log. Throws `RAFT_NEWER_COMMAND` for a version or kind that this build does not know.
 *
 * @internal
 */
export function openEnvelope(bytes: Uint8Array): { readonly kind: CommandKind; readonly body: Uint8Array } {
  return { kind: kindOf(bytes), body: bytes.subarray(2) };
}

function kindOf(bytes: Uint8Array): CommandKind {
  const version = bytes[0];
  const kind = bytes[1];
  if (version !== envelopeVersion) throw new NewerCommandError(`a command of version ${version ?? "none"}`);
  const name = names[kind ?? 0];
  if (name === undefined) throw new NewerCommandError(`a command of kind ${kind ?? "none"}`);
  return name;
}

/**
 * The log codec for the machine's commands and results, which are already bytes.
 *
 * `decodeCommand` throws `RAFT_NEWER_COMMAND`, like {@link openEnvelope}. A log that calls it on forwarded proposals
 * never appends a command that would halt every replica.
 *
 * @internal
 */
export const commandCodec: {
  encodeCommand(command: Uint8Array): Uint8Array;
  decodeCommand(bytes: Uint8Array): Uint8Array;
  encodeResult(result: Uint8Array): Uint8Array;
  decodeResult(bytes: Uint8Array): Uint8Array;
} = {
  encodeCommand: (command) => command,
  decodeCommand(bytes) {
    kindOf(bytes);
    return bytes;
  },
  encodeResult: (result) => result,
  decodeResult: (bytes) => bytes,
};
