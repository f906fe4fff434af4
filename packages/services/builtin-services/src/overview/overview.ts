import { backupsKey, backupStateKey, readPathBackups } from "@revoada/backup/internal/service";
import {
  appsKey,
  type ClusterOverview,
  FabricError,
  type OverviewBackup,
  type OverviewClaimBackup,
  type OverviewHealth,
  type OverviewRepository,
  type PrivateCatalog,
  type ReadOptions,
  risksKey,
} from "@revoada/fabric";
import { NodeRestrictedError, sessionTimings } from "@revoada/fabric/internal";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { type CoreContext, describeUpgrade } from "@revoada/host/internal/service";
import { programsKey } from "@revoada/pod-host/internal/keys";
import { unlessAborted } from "@revoada/utils";
import type { Observer } from "../incidents/observer.ts";
import { IncidentReader } from "../incidents/reader.ts";
import { quorumRemedy } from "./quorum-remedy.ts";

const readTimeoutMs = 10_000;
const riskWaitMs = 1_500;

/** A catalog all of whose reads have these options. */
export function reading(catalog: PrivateCatalog, options: ReadOptions): PrivateCatalog {
  return {
    revision: () => catalog.revision(),
    get: (key) => catalog.get(key, options),
    range: (request) => catalog.range(request, options),
    txn: (...call) => catalog.txn(...call),
    watch: (...call) => catalog.watch(...call),
  };
}

function stalenessOf(context: CoreContext, observer: Observer): OverviewHealth["stale"] {
  const remedy = quorumRemedy(context);
  return remedy === undefined ? undefined : { sinceMs: observer.outage?.lostMs, remedy };
}

function healthOf(context: CoreContext, observer: Observer): OverviewHealth {
  const { cluster, service } = context;
  const { condition, reason, awaits, slowDisks = [] } = cluster.health();
  const stale = condition === "forming" || cluster.isRemoved() ? undefined : stalenessOf(context, observer);
  const problems = [
    reason,
    awaits,
    cluster.check()?.message,
    ...context.reportedProblems().filter((problem) => problem !== stale?.remedy),
    ...slowDisks.map(({ node }) => `the disk of ${observer.nameOf(node)} is slow`),
    ...(service(programsKey)?.reports() ?? []).map(({ name, state, error }) =>
      state === "unused" || error === undefined ? undefined : `${name}: ${error}`,
    ),
  ];
  return {
    clusterId: cluster.origin().genesis.clusterId,
    condition: stale === undefined ? condition : "no-quorum",
    problems: [...new Set(problems.filter((problem) => problem !== undefined))],
    stale,
    upgrade: describeUpgrade(cluster)?.summary,
    sessionTtlMs: sessionTimings(cluster.declaration.strategy.sessions).ttlMs,
  };
}

async function backupOf({ cluster, service }: CoreContext, options: ReadOptions): Promise<OverviewBackup | undefined> {
  const catalog = reading(cluster.catalog(), options);
  if ((await catalog.get(backupStateKey)) === undefined) return undefined;
  const { success, settings, attempt } = await (await import("@revoada/backup")).readBackupState(catalog);
  // Only voters follow the schedule.
  const problem =
    service(backupsKey)?.status()?.problem ??
    (attempt?.error && `the last backup ${attempt.lacksChoice ? "is partial" : "failed"}: ${attempt.error}`);
  return { last: success, schedule: settings?.schedule, problem };
}

/** A cluster without claims does not load the code of backups. */
async function claimBackupsOf(
  { cluster, objects }: CoreContext,
  options: ReadOptions,
): Promise<readonly OverviewClaimBackup[]> {
  const { items } = await objects.list({ group: "", kind: "PersistentVolumeClaim" }, { limit: 1, count: false });
  if (items.length === 0) return [];
  return (await import("@revoada/backup/internal")).readClaimBackups({
    catalog: reading(cluster.catalog(), options),
    objects,
  });
}

async function repositoryOf(
  { cluster, service }: CoreContext,
  options: ReadOptions,
): Promise<OverviewRepository | undefined> {
  if ((await cluster.catalog().get(backupStateKey, options)) === undefined) return undefined;
  return service(backupsKey)?.repository?.();
}

/** The overview of one node. */
export function openOverview(context: CoreContext, observer: Observer): ClusterOverview {
  const { cluster, node, clock } = context;
  const incidents = new IncidentReader(context, observer);
  // The objects of the context wait until a quorum has confirmed this node's name.
  const codec = storedObjectCodec(defaultFormats());
  const over = (options: ReadOptions): CoreContext => ({
    ...context,
    objects: objectCatalog(reading(cluster.catalog(), options), codec),
  });
  const read = async <Result>(what: string, work: (options: ReadOptions) => Promise<Result>): Promise<Result> => {
    if (cluster.formation().nodes.get(node.id)?.limitedTo !== undefined) throw new NodeRestrictedError(`read ${what}`);
    const deadline = new AbortController();
    const cancel = clock.schedule(readTimeoutMs, () => {
      const isSlow = cluster.isRunning() && quorumRemedy(context) === undefined;
      const code = isSlow ? "RAFT_LAGGING" : "RAFT_NO_QUORUM";
      deadline.abort(new FabricError(code, `no replica answered in time for ${what}`, { retryable: true }));
    });
    return unlessAborted(work({ consistency: "stale", signal: deadline.signal }), deadline.signal).finally(cancel);
  };
  return {
    health: async () => healthOf(context, observer),
    incidents: () => read("incidents", (options) => incidents.list(options)),
    evidence: (id) => read("incidents", (options) => incidents.evidence(id, options)),
    backup: () => read("backups", (options) => backupOf(context, options)),
    claimBackups: () => read("backups", (options) => claimBackupsOf(over(options), options)),
    pathBackups: () =>
      read("backups", (options) =>
        readPathBackups({ catalog: reading(cluster.catalog(), options), objects: over(options).objects }),
      ),
    repository: () => read("backups", (options) => repositoryOf(context, options)),
    risks: async () => context.service(risksKey)?.report({ waitMs: riskWaitMs }),
    apps: async (question) => context.service(appsKey)?.report({ details: question?.details }),
    async addresses() {
      const { listAddresses } = await import("@revoada/pod-host/internal/addresses");
      return (await read("addresses", (options) => listAddresses(over(options)))).addresses;
    },
    async volumes() {
      const { storedLines } = await import("@revoada/pod-host/internal/volumes");
      return (await read("volumes", (options) => storedLines(over(options)))).map(
        ({ path: _path, setAside: _setAside, ...line }) => line,
      );
    },
  };
}
