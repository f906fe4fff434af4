import { overviewKey, type ServiceHost } from "@revoada/fabric";
import { sessionTimings } from "@revoada/fabric/internal";
import { recordOf, type VolumeRecord } from "@revoada/standby/internal";
import { standbyKind } from "@revoada/workload/internal/objects";
import type { DataFacts } from "./warnings.ts";

export async function readDataFacts(
  { objects, cluster, service, signal }: ServiceHost,
  hasRepository: boolean,
  records?: readonly VolumeRecord[],
): Promise<DataFacts> {
  return {
    claims: (await service(overviewKey)?.claimBackups?.()) ?? [],
    paths: (await service(overviewKey)?.pathBackups?.()) ?? [],
    hasRepository,
    hasSchedule: (await service(overviewKey)?.backup())?.schedule !== undefined,
    records: records ?? (await objects.list(standbyKind, { signal })).items.flatMap((item) => recordOf(item) ?? []),
    sessionTtlMs: sessionTimings(cluster.declaration.strategy.sessions).ttlMs,
  };
}
