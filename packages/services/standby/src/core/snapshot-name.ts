/** A snapshot is named `SINCE-SEQUENCE-RANDOM`. The random part tells apart two that a rolled-back disk or log has numbered alike. */
import { InvalidValueError } from "@revoada/fabric";

/** A name that passes is safe as a file name. */
export function parseSnapshotName(value: unknown, path: string): string {
  if (typeof value === "string" && /^\d{1,15}-\d{1,15}-[\da-f]{8}$/.test(value)) return value;
  throw new InvalidValueError(path, value, "the name of a snapshot");
}

/** The `since` of the primary that took it. */
export function sinceOf(snapshot: string | undefined): number {
  return Number(snapshot?.split("-")[0] ?? 0);
}

function sequenceOf(snapshot: string | undefined): number {
  return Number(snapshot?.split("-")[1] ?? 0);
}

/** Negative if `one` is older. No snapshot is older than any. */
export function compareSnapshots(one: string | undefined, other: string | undefined): number {
  return sinceOf(one) - sinceOf(other) || sequenceOf(one) - sequenceOf(other);
}

export function nextSnapshotName(since: number, previous: string | undefined, random: string): string {
  return `${since}-${sequenceOf(previous) + 1}-${random}`;
}
