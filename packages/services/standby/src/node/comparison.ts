/** Compares two sorted lists of digests without holding either in memory. */
import type { Damage } from "../core/verification.ts";
import type { FileDigest } from "./inspector.ts";

const maxKeptPaths = 1_000;
const maxNamedFiles = 5;
const maxNameLength = 200;

/** Counts paths, and keeps the first ones. */
export class Paths {
  count = 0;
  readonly first: string[] = [];

  add(path: string): void {
    this.count += 1;
    if (this.count <= maxKeptPaths) this.first.push(path);
  }
}

export interface Findings {
  readonly unreadable: Paths;
  /** The primary has them otherwise, or not at all. */
  readonly different: Paths;
  /** Only their ACLs or other attributes differ. */
  readonly otherAttributes: Paths;
  /** Both nodes have read the attributes. */
  hasAttributes: boolean;
  /** Only the primary has them. */
  readonly missing: Paths;
  /** Only the copy can read them. */
  readonly rescued: Paths;
}

function noFindings(): Findings {
  return {
    unreadable: new Paths(),
    different: new Paths(),
    otherAttributes: new Paths(),
    hasAttributes: false,
    missing: new Paths(),
    rescued: new Paths(),
  };
}

function isUnknown({ digest }: FileDigest): boolean {
  return digest === "unreadable" || digest === "skipped";
}

/** In the order of `Clone.digests`. The end of a list comes last. */
function isBefore(one: FileDigest, other: FileDigest | undefined): boolean {
  return other === undefined || one.path.replaceAll("/", "\0") < other.path.replaceAll("/", "\0");
}

async function nextOf(entries: AsyncIterator<FileDigest>): Promise<FileDigest | undefined> {
  const next = await entries.next();
  return next.done === true ? undefined : next.value;
}

export async function findUnreadable(entries: AsyncIterable<FileDigest>): Promise<Findings> {
  const findings = noFindings();
  for await (const { path, digest } of entries) if (digest === "unreadable") findings.unreadable.add(path);
  return findings;
}

/** What the primary cannot read is no difference: the copy may be the only one that has it. */
export async function compare(copy: AsyncIterable<FileDigest>, primary: AsyncIterable<FileDigest>): Promise<Findings> {
  const findings = noFindings();
  const originals = primary[Symbol.asyncIterator]();
  let original = await nextOf(originals);
  /** Of the last entry that one side could not read. If it is a directory, that side lists nothing below it. */
  let unknownPrefix: string | undefined;
  const isBelowUnknown = ({ path }: FileDigest): boolean =>
    unknownPrefix !== undefined && path.startsWith(unknownPrefix);
  const skipTo = async (entry: FileDigest | undefined): Promise<void> => {
    for (; original !== undefined && isBefore(original, entry); original = await nextOf(originals))
      if (!isBelowUnknown(original)) findings.missing.add(original.path);
  };
  for await (const entry of copy) {
    await skipTo(entry);
    if (entry.digest === "unreadable") findings.unreadable.add(entry.path);
    if (original?.path !== entry.path) {
      if (!isUnknown(entry)) findings[isBelowUnknown(entry) ? "rescued" : "different"].add(entry.path);
      continue;
    }
    if (original.digest === "unreadable" && entry.digest !== "unreadable") findings.rescued.add(entry.path);
    if (isUnknown(entry) || isUnknown(original)) unknownPrefix = entry.path === "" ? "" : `${entry.path}/`;
    const hasAttributes = entry.attributes !== undefined && original.attributes !== undefined;
    findings.hasAttributes ||= hasAttributes;
    if (!isUnknown(entry) && !isUnknown(original) && entry.digest !== original.digest)
      findings.different.add(entry.path);
    else if (hasAttributes && entry.attributes !== original.attributes) findings.otherAttributes.add(entry.path);
    original = await nextOf(originals);
  }
  await skipTo(undefined);
  return findings;
}

export function damageOf({ unreadable, different, otherAttributes, missing }: Findings): Damage | undefined {
  const reasons: string[] = [];
  const say = ({ count }: Paths, ofOne: string, ofMany: string): void => {
    if (count > 0) reasons.push(count === 1 ? `1 file ${ofOne}` : `${count} files ${ofMany}`);
  };
  say(unreadable, "cannot be read", "cannot be read");
  say(different, "differs from the primary", "differ from the primary");
  say(otherAttributes, "has other ACLs or attributes", "have other ACLs or attributes");
  say(missing, "is missing", "are missing");
  if (reasons.length === 0) return undefined;
  const paths = [unreadable, different, otherAttributes, missing].flatMap(({ first }) => first).slice(0, maxNamedFiles);
  const files = paths.map((path) => Buffer.from(path.slice(-maxNameLength) || ".", "latin1").toString());
  return { reason: reasons.join(", "), files };
}
