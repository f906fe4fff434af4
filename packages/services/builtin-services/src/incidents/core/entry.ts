import type { Incident, IncidentProgram } from "@revoada/fabric";

export const maxReasonLength = 240;

/** A pod of a lost node, with what identifies its replacement. */
export interface TrackedPod {
  readonly program: IncidentProgram;
  readonly uid: string;
  readonly family: string;
  readonly replacementUid?: string | undefined;
  /** Since when neither it nor a replacement exists. */
  readonly missingSinceMs?: number | undefined;
  /** Since when its node is back, while its status is still that from before the loss. */
  readonly backSinceMs?: number | undefined;
  /** Since when it is ready, and waits for its app to answer. */
  readonly askedSinceMs?: number | undefined;
  /** Since when the check of its app has had no result. */
  readonly unknownSinceMs?: number | undefined;
}

/** An incident as it is stored: any node can continue it. */
export interface Entry extends Omit<Incident, "state" | "programs"> {
  /** Orders the entries. */
  readonly sequence: number;
  readonly pods: readonly TrackedPod[];
  /** The catalog's revision when the node was lost. */
  readonly revision?: number | undefined;
  /** True while the next node that gets the lost one's role is its successor. */
  readonly isRoleVacant?: boolean | undefined;
}

export function isWaiting({ program }: TrackedPod): boolean {
  return program.state === "waiting";
}

export function awaitsReport({ backSinceMs }: TrackedPod): boolean {
  return backSinceMs !== undefined;
}

function isRepairing({ awaits, pods }: Entry): boolean {
  return awaits !== undefined || pods.some(isWaiting);
}

/** The ids of the entries that are over in `after`, and were not in `before`. */
export function justEnded(before: readonly Entry[], after: readonly Entry[]): readonly string[] {
  const over = new Set(before.filter((one) => !isRepairing(one)).map(({ id }) => id));
  return after.filter((one) => !isRepairing(one) && !over.has(one.id)).map(({ id }) => id);
}

export function incidentOf(entry: Entry): Incident {
  const { id, sequence: _sequence, revision: _revision, isRoleVacant: _isVacant, pods, needs, ...facts } = entry;
  const state = isRepairing(entry) ? "repairing" : "over";
  // A recorder of an earlier release carries `needs` along unchanged.
  return {
    id,
    state,
    ...(state === "repairing" && needs && { needs }),
    ...facts,
    programs: pods.map(({ program }) => program),
  };
}

export function withoutNeeds(entry: Entry): Entry {
  const pods = entry.pods.map((tracked) => ({ ...tracked, program: { ...tracked.program, needsPerson: undefined } }));
  return { ...entry, pods, needs: undefined };
}

export function appended(entries: readonly Entry[], entry: Omit<Entry, "sequence">): readonly Entry[] {
  return [...entries, { ...entry, sequence: (entries.at(-1)?.sequence ?? 0) + 1 }];
}

/** Drops the oldest entries beyond the limit, those that are over first. */
export function bounded(entries: readonly Entry[], maxIncidents: number): readonly Entry[] {
  const older = entries.slice(0, -1).toSorted((one, other) => Number(isRepairing(one)) - Number(isRepairing(other)));
  const dropped = new Set(older.slice(0, Math.max(0, entries.length - maxIncidents)));
  return entries.filter((entry) => !dropped.has(entry));
}
