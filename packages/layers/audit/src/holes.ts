/**
 * A power cut may lose any page that was written after the last sync, and keep later ones. A lost page reads as zeros.
 *
 * The next start signs where it found such holes. Otherwise anybody could later hide records, and the seal after them, by zeroing them.
 */
import { isRecord } from "@revoada/utils";

export interface Hole {
  /** The number of the last whole line before the zeros. */
  readonly after: number;
  /** The hash of that line. It replaces the link that was lost. */
  readonly hash: string;
  /** The number of the first whole line after the zeros. */
  readonly before: number;
}

/** Keeps a seal far below the longest line that is read. */
const holesPerSeal = 100;

/** JSON escapes a zero, so no whole line has one. */
export function hasZeros(text: string): boolean {
  return text.includes("\0");
}

/** The `holes` of each seal that a start writes. It writes at least one. */
export function holesOfSeals(holes: readonly Hole[]): (readonly Hole[] | undefined)[] {
  if (holes.length === 0) return [undefined];
  const groups: Hole[][] = [];
  for (let at = 0; at < holes.length; at += holesPerSeal) groups.push(holes.slice(at, at + holesPerSeal));
  return groups;
}

export function parseHoles(value: unknown): Hole[] {
  return Array.isArray(value) ? value.filter(isHole) : [];
}

function isHole(value: unknown): value is Hole {
  if (!isRecord(value)) return false;
  return typeof value["after"] === "number" && typeof value["hash"] === "string" && typeof value["before"] === "number";
}
