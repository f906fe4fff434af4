/** Tells whether a snapshot needs a new prediction. Measurements never repeat, so they count only where they could tip an answer. */
import { createHash } from "node:crypto";
import { resourceRange } from "@revoada/fabric/internal";
import type { VolumeRecord } from "@revoada/standby/internal";
import { standbyKind } from "@revoada/workload/internal/objects";
import type { Snapshot } from "../snapshot.ts";

const memoryStepBytes = 64 * 2 ** 20;
/** A copy goes on aging until the lost node's session has ended. */
const failoverMarginMs = 30_000;
/** Fields of standby records that change with each transfer. Only their presence counts. */
const progressFields: ReadonlySet<string> = new Set(["snapshot", "atMs"]);

/** Answers of nodes arrive in any order. */
function sorted<Value>(map: ReadonlyMap<string, Value> | undefined): readonly (readonly [string, Value])[] {
  return [...(map ?? [])].toSorted(([one], [other]) => (one < other ? -1 : 1));
}

/** The amounts are left out while any machine has room for all pods of any other. */
function memoryOf({ usage }: Snapshot): unknown {
  const machines = sorted(usage);
  const used = machines.map(([, { pods }]) => pods.values().reduce((sum, bytes) => sum + bytes, 0));
  const isAmple = machines.every(([, { availableBytes }], own) =>
    used.every((bytes, other) => other === own || bytes <= availableBytes),
  );
  const steps = (bytes: number): number | "ample" => (isAmple ? "ample" : Math.round(bytes / memoryStepBytes));
  return machines.map(([name, { availableBytes, pods }]) => [
    name,
    steps(availableBytes),
    sorted(pods).map(([uid, bytes]) => [uid, steps(bytes)]),
  ]);
}

function ageOf(reportedMs: number | undefined, { settings: { intervalMs, maxLossMs } }: VolumeRecord): unknown {
  if (reportedMs === undefined) return "unknown";
  // A dry run takes no copy for younger than its interval.
  const ageMs = Math.max(reportedMs, intervalMs);
  if (ageMs > maxLossMs) return "old";
  return ageMs + Math.max(failoverMarginMs, maxLossMs / 2) < maxLossMs ? "fresh" : ageMs;
}

function standbyOf({ standbyReports }: Snapshot, record: VolumeRecord): unknown {
  const copies = sorted(standbyReports.get(record.id)).map(([node, report]) => {
    const { term, copy, damage, hasPool, refusal, failure, isStopping, ageMs } = report;
    return [node, term, copy?.since, damage, hasPool, refusal, failure, isStopping, ageOf(ageMs, record)];
  });
  return JSON.stringify([record, copies], (name, value: unknown) =>
    progressFields.has(name) ? value !== undefined : value,
  );
}

/** `records` are the snapshot's standby records, decoded. */
export function digestOf(snapshot: Snapshot, records: readonly VolumeRecord[]): string {
  const { objects, workloadKeys, sourceKeys, formation, nodes, unableVoters, logVoters } = snapshot;
  const hash = createHash("sha256");
  const standbyPrefix = resourceRange(standbyKind).start;
  for (const { key, modRevision } of [...objects, ...workloadKeys])
    if (Buffer.compare(key.subarray(0, standbyPrefix.length), standbyPrefix) !== 0)
      hash.update(key).update(`@${modRevision},`);
  for (const key of sourceKeys) hash.update(key);
  hash.update(JSON.stringify([sorted(snapshot.dataKeys), snapshot.strategy, snapshot.topology, snapshot.repository]));
  const members = nodes.map(({ name, isAlive, silence, facts }) => [name, isAlive, silence, sorted(facts)]);
  const standbys = records.map((record) => standbyOf(snapshot, record));
  return hash
    .update(
      JSON.stringify([formation.generation, members, sorted(unableVoters), logVoters, memoryOf(snapshot), standbys]),
    )
    .digest("hex");
}
