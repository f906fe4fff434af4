/** Nomad places its own pods, and makes none that it cannot place. Its records tell what the pods do not. */
import { fieldOf, isRecord } from "@revoada/utils";
import type { PlacedPod } from "./baseline.ts";
import type { CatalogCopy } from "./catalog-copy.ts";

type Row = Readonly<Record<string, unknown>>;

function rowsOf(objects: CatalogCopy, kind: string): readonly Row[] {
  return objects
    .ofKind(kind)
    .map(({ value }): unknown => value["record"])
    .filter(isRecord);
}

function allocationOf({ uid, program }: PlacedPod, objects: CatalogCopy): Row | undefined {
  return program.face === "nomad" ? rowsOf(objects, "NomadAllocation").find((row) => row["ID"] === uid) : undefined;
}

function jobOf(allocation: Row, objects: CatalogCopy): Row | undefined {
  return rowsOf(objects, "NomadJob").find(
    (row) => row["ID"] === allocation["JobID"] && row["Namespace"] === allocation["Namespace"],
  );
}

/** True for an allocation that has been told to stop. */
export function isStopping(placed: PlacedPod, objects: CatalogCopy): boolean {
  return allocationOf(placed, objects)?.["DesiredStatus"] === "stop";
}

/** True if its group wants to keep its files, which a lost node cannot hand over. */
export function hasStickyDisk(placed: PlacedPod, objects: CatalogCopy): boolean {
  const allocation = allocationOf(placed, objects);
  const groups = [(allocation && jobOf(allocation, objects))?.["TaskGroups"] ?? []].flat();
  const disk = fieldOf(
    groups.find((group) => fieldOf(group, "Name") === allocation?.["TaskGroup"]),
    "EphemeralDisk",
  );
  return fieldOf(disk, "Sticky") === true || fieldOf(disk, "Migrate") === true;
}

/** True for an allocation of a system job, and for one that has been told to stop. Ask before the dry run. */
export function needsNoReplacement(placed: PlacedPod, objects: CatalogCopy): boolean {
  const allocation = allocationOf(placed, objects);
  if (allocation === undefined) return false;
  const job = jobOf(allocation, objects);
  return allocation["DesiredStatus"] === "stop" || job?.["Type"] === "system" || job?.["Type"] === "sysbatch";
}

/** Why the last evaluation of the job found no node for the pod's group. */
export function placementFailure(placed: PlacedPod, objects: CatalogCopy): string | undefined {
  const allocation = allocationOf(placed, objects);
  if (allocation === undefined) return undefined;
  const metrics = rowsOf(objects, "NomadEvaluation")
    .filter((row) => row["JobID"] === allocation["JobID"] && row["Namespace"] === allocation["Namespace"])
    .map((row) => fieldOf(row["FailedTGAllocs"], String(allocation["TaskGroup"])))
    .findLast(isRecord);
  if (metrics === undefined) return undefined;
  const reasons = [
    ...Object.keys(metrics["ConstraintFiltered"] ?? {}).map((constraint) => `constraint ${constraint}`),
    ...Object.keys(metrics["DimensionExhausted"] ?? {}).map((dimension) => `Insufficient ${dimension}`),
  ];
  return `no node can take it: ${reasons.join(", ") || "none is eligible in its datacenters and pool"}`;
}
