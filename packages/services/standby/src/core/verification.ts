/** What the verification of a pool has found. */
import { amount, fieldsOf, listOf, type Parser, shortText, text } from "./parsers.ts";

/** Why the files in a pool cannot be trusted. */
export interface Damage {
  readonly reason: string;
  /** The first few that are affected. Empty if the damage is not traced to files. */
  readonly files: readonly string[];
}

/** Btrfs cannot delete a tree with a bad block, so only a new pool ends this. */
export const badMetadata: Damage = { reason: "its pool has bad metadata", files: [] };

/** They are in a snapshot, in an overwritten part of a file, or in metadata that no file needs. */
export const strayBlocks: Damage = { reason: "its pool has bad blocks, though all files can be read", files: [] };

export const countedErrors: Damage = {
  reason: "Btrfs has counted new errors, and the files are being checked",
  files: [],
};

/** Earlier releases let received files inherit a default ACL. That says nothing about a disk, so the copy is rebuilt without an alarm. */
export const inexactCopy: Damage = { reason: "an earlier release has given its files other ACLs", files: [] };

/** The last verification that ran to its end. */
export interface Verified {
  /** Wall time. */
  readonly atMs: number;
  /** The `since` of the primary at that time. */
  readonly since: number;
  /** The sum of Btrfs' error counters that it accounts for. */
  readonly errors: number;
  /** It has compared attributes with those of the primary. Absent if an earlier release has verified. */
  readonly hasAttributes?: boolean | undefined;
}

/** The result of a verification that a command has asked for. */
export interface Outcome {
  readonly damage?: Damage | undefined;
  /** Why it did not finish. */
  readonly failure?: string | undefined;
  /** The files were compared with those of the primary. */
  readonly isCompared: boolean;
  /** So were their contents, but not their ACLs and attributes. */
  readonly lacksAttributes?: boolean | undefined;
}

/** What a node's verifier is doing. */
export interface Verification {
  /** A verification runs, or none has finished under the present primary. */
  readonly isPending: boolean;
  /** A command waits for `outcome`. */
  readonly isRequested: boolean;
  readonly outcome?: Outcome | undefined;
  /** Why verifications or repairs keep failing. */
  readonly failure?: string | undefined;
}

/** Short enough to be quoted in a record. */
export function describeDamage({ reason, files }: Damage): string {
  const names = files.map((file) => JSON.stringify(file)).join(", ");
  return (names === "" ? reason : `${reason}: ${names}`).slice(0, 1_500).toWellFormed();
}

export const parseDamage: Parser<Damage> = fieldsOf((fields) => ({
  reason: fields.read("reason", text),
  files: fields.read("files", listOf(text)),
}));

export const parseVerified: Parser<Verified> = fieldsOf((fields) => ({
  atMs: fields.read("atMs", amount),
  since: fields.read("since", amount),
  errors: fields.read("errors", amount),
  hasAttributes: fields.optional("hasAttributes", (value) => value === true),
}));

const parseOutcome = fieldsOf((fields) => ({
  damage: fields.optional("damage", parseDamage),
  failure: fields.optional("failure", shortText),
  isCompared: fields.boolean("isCompared"),
  lacksAttributes: fields.boolean("lacksAttributes", false) || undefined,
}));

export const parseVerification: Parser<Verification> = fieldsOf((fields) => ({
  isPending: fields.boolean("isPending"),
  isRequested: fields.boolean("isRequested"),
  outcome: fields.optional("outcome", parseOutcome),
  failure: fields.optional("failure", shortText),
}));
