/**
 * The controller of standby volumes on a copy of the state, driven step by step.
 *
 * @packageDocumentation
 */
import type { VolumeRecord } from "../core/record.ts";
import type { Report } from "../core/report.ts";
import { recordOf, recordRef } from "../records.ts";
import type { StandbyReports } from "../reports.ts";
import { ClusterCache } from "./cluster-cache.ts";
import type { ControllerContext } from "./context.ts";
import { Observer } from "./observer.ts";
import { reconcile } from "./reconcile.ts";

/** A copy of the cluster. The monotonic time of its clock counts from the moment of the reports, at which the primaries died. */
export type DryRunHost = Omit<
  ControllerContext,
  "cache" | "newPrimaries" | "peers" | "awayMs" | "handOver" | "hurry" | "event"
>;

/** A real failover can come this much later, as when the controllers change hands. */
const lateFailoverMs = 3_000;

function aged(report: Report, { settings }: VolumeRecord, elapsedMs: number): Report {
  if (report.ageMs === undefined) return report;
  // The machine may die just before the next copy. Assuming so also keeps the answer from changing by the second.
  const ageMs = Math.max(report.ageMs, settings.intervalMs) + elapsedMs;
  const isClose = ageMs <= settings.maxLossMs && ageMs + lateFailoverMs > settings.maxLossMs;
  return { ...report, ageMs: isClose ? ageMs + lateFailoverMs : ageMs };
}

/** A standby fetches what it lacks from the new primary, and can then take the volume over for a pod that waits there. */
function caughtUp(report: Report, { since, final }: VolumeRecord): Report {
  if (final === undefined || report.copy === undefined || report.failure !== undefined) return report;
  return { ...report, copy: { since, snapshot: final }, snapshots: [...report.snapshots, final], ageMs: 0 };
}

/** Decides on volumes whose primary is dead. */
export class StandbyDryRun {
  readonly #context: ControllerContext;
  readonly #observer: Observer;
  readonly #reports: StandbyReports;

  constructor(host: DryRunHost, reports: StandbyReports) {
    const startMs = host.clock.monotonicMs();
    this.#reports = reports;
    this.#context = {
      ...host,
      cache: new ClusterCache(host),
      newPrimaries: new Map(),
      peers: { reports: async (nodes, { id }) => this.#reportsNow(new Set(nodes), id) },
      awayMs: () => host.clock.monotonicMs() - startMs,
      event: () => undefined,
    };
    this.#observer = new Observer(this.#context);
  }

  async reconcile(id: string): Promise<void> {
    const { cache, objects } = this.#context;
    await cache.informer.synced(objects.revision());
    await reconcile(this.#context, this.#observer, id);
    await cache.informer.synced(objects.revision());
  }

  record(id: string): VolumeRecord | undefined {
    return recordOf(this.#context.cache.informer.get(recordRef(id)));
  }

  #reportsNow(asked: ReadonlySet<string>, id: string): Map<string, Report> {
    const { nodes, clock } = this.#context;
    const record = this.record(id);
    const reports = new Map<string, Report>();
    const alive = nodes.list().flatMap(({ name, isAlive }) => (isAlive ? name : []));
    for (const name of alive) {
      const report = this.#reports.get(id)?.get(name);
      if (record === undefined || report === undefined || !asked.has(name)) continue;
      const canFetch = alive.includes(record.primary);
      reports.set(name, canFetch ? caughtUp(report, record) : aged(report, record, clock.monotonicMs()));
    }
    return reports;
  }
}
