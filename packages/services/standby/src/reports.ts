/**
 * What the nodes say about their copies, for dry runs.
 *
 * @packageDocumentation
 */
import { type ObjectCatalog, type ServiceKey, serviceKey } from "@revoada/fabric";
import { standbyKind } from "@revoada/workload/internal/objects";
import type { Report } from "./core/report.ts";
import { recordOf } from "./records.ts";

/** Asks nodes about one volume, and leaves out those that do not answer. */
export type AskReports = (
  nodes: readonly string[],
  volume: { readonly id: string; readonly sizeBytes: number },
) => Promise<ReadonlyMap<string, Report>>;

/** By the id of the volume, then by node. */
export type StandbyReports = ReadonlyMap<string, ReadonlyMap<string, Report>>;

/** Offered by the service of `standbyVolumes()`. */
export const reportsKey: ServiceKey<AskReports> = serviceKey("revoada.standby-reports");

/** Asks the standbys of all volumes. */
export async function readReports(objects: Pick<ObjectCatalog, "list">, ask: AskReports): Promise<StandbyReports> {
  const { items } = await objects.list(standbyKind);
  const reports = new Map<string, ReadonlyMap<string, Report>>();
  const asking = items
    .flatMap((item) => recordOf(item) ?? [])
    .map(async (record) => {
      const standbys = record.standbys.map(({ node }) => node);
      reports.set(record.id, await ask(standbys, record));
    });
  await Promise.all(asking);
  return reports;
}
