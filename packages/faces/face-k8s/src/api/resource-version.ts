import type { ResourceRef, Revision } from "@revoada/fabric";
import { badRequest } from "./status.ts";

/**
 * A decoded `resourceVersion`. The changes of one transaction share a revision, so a version also has a position within it.
 */
export interface ResourceVersion {
  readonly revision: Revision;
  /** Absent in a bare revision, which is what earlier releases issued. */
  readonly position?: number;
}

const positionDigits = 5;

/** The position after all changes of a revision. Lists and bookmarks have it. */
export const endOfRevision: number = 10 ** positionDigits - 1;

/** Makes a version longer than any bare revision. */
const revisionOffset = 10_000_000_000;

/**
 * Only a restore or repair leads to revisions from here on. Their versions have two digits for the position, so that they stay below 2^53, and begin
 * above all others.
 */
const firstHighRevision = 20_000_000_000;
const highOffset = (revisionOffset + firstHighRevision) * 10 ** positionDigits;
const highPositions = 100;
const highStep = Math.ceil(endOfRevision / (highPositions - 1));

/** A position as far as the versions of a revision can tell it from others. */
export function roundedPosition(revision: Revision, position: number): number {
  return revision < firstHighRevision ? position : position - (position % highStep);
}

/** The position of an object's change within any revision: the FNV-1a hash of its name, so that every node knows it without reading history. */
export function positionOf({ namespace = "", name }: Pick<ResourceRef, "namespace" | "name">): number {
  const key = `${namespace}/${name}`;
  let hash = 0x81_1c_9d_c5;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01_00_01_93);
  return (hash >>> 0) % endOfRevision;
}

export function formatVersion({ revision, position }: ResourceVersion): string {
  if (position === undefined) return String(revision);
  if (revision >= firstHighRevision) {
    const step = position === endOfRevision ? highPositions - 1 : Math.floor(position / highStep);
    return String(highOffset + revision * highPositions + step);
  }
  return `${revisionOffset + revision}${String(position).padStart(positionDigits, "0")}`;
}

/** Undefined for anything but an unsigned number of at most 19 digits. */
function findVersion(text: string): ResourceVersion | undefined {
  if (!/^\d{1,19}$/.test(text)) return undefined;
  const high = Number(text) - highOffset;
  if (high >= firstHighRevision * highPositions && Number.isSafeInteger(Number(text))) {
    const position = Math.min(endOfRevision, (high % highPositions) * highStep);
    return { revision: Math.floor(high / highPositions) as Revision, position };
  }
  const revision = Number(text.slice(0, -positionDigits)) - revisionOffset;
  if (revision < 0) return { revision: Number(text) as Revision };
  return { revision: revision as Revision, position: Number(text.slice(-positionDigits)) };
}

/** Parses a client's resource version. Throws a 400 if it is invalid. */
export function parseVersion(text: string): ResourceVersion {
  const version = findVersion(text);
  if (version !== undefined) return version;
  const why = `strconv.ParseUint: parsing ${JSON.stringify(text)}: invalid syntax`;
  throw badRequest(`invalid resource version: resourceVersion: Invalid value: ${JSON.stringify(text)}: ${why}`);
}

/** The revision of an object's `resourceVersion`; 0 without a valid one. */
export function revisionOfVersion(text: string | undefined): Revision {
  return findVersion(text ?? "")?.revision ?? (0 as Revision);
}
