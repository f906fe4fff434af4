/** Copies what the deciding code reads. Objects stay encoded, so that the node's own thread does little. */
import type {
  Catalog,
  CatalogEntry,
  Clock,
  ClusterNode,
  ClusterNodes,
  FabricStrategy,
  Formation,
  MembershipView,
  NodeId,
  ObjectCatalog,
  OverviewRepository,
  RangeRequest,
  ResourceSelector,
  Revision,
  TopologyStrategy,
} from "@revoada/fabric";
import { resourceRange } from "@revoada/fabric/internal";
import { privateKey } from "@revoada/fabric/objects";
import { type AskReports, readReports, type StandbyReports } from "@revoada/standby/internal";
import { keyAfter } from "@revoada/utils";
import { activeSelectors, standbyKind, workloadKeys } from "@revoada/workload/internal/objects";
import { rehearsedFaces, unitSelectors } from "./rehearsed-faces.ts";
import { readDataKeys } from "./sources.ts";

/** The memory of one machine, as measured. */
export interface MemoryUsage {
  /** What pods can take before the node begins to evict. */
  readonly availableBytes: number;
  /** Bytes by the pod's uid. */
  readonly pods: ReadonlyMap<string, number>;
}

/** What is known beside the catalog and the members. */
export interface ClusterFacts {
  readonly strategy: FabricStrategy;
  /** Without it, no role or vote is handed on. */
  readonly topology?: Pick<TopologyStrategy, "name" | "minNodes"> | undefined;
  /** Why a voter that gossip takes for alive could not vote, as in `has a failed disk`. */
  readonly unableVoters?: ReadonlyMap<NodeId, string> | undefined;
  /** The voters by the log's configuration, which follows the formation. There are two sets during a change. */
  readonly logVoters?: readonly (readonly NodeId[])[] | undefined;
  /** By the node's name. */
  readonly usage?: ReadonlyMap<string, MemoryUsage> | undefined;
  /** That of the backups. */
  readonly repository?: OverviewRepository | undefined;
}

/** A cluster, as one of its nodes with full rights sees it. */
export interface SnapshotSource extends ClusterFacts {
  readonly catalog: Pick<Catalog, "range">;
  readonly objects: Pick<ObjectCatalog, "get" | "list">;
  readonly nodes: Pick<ClusterNodes, "formation" | "membership" | "leader" | "list">;
  readonly clock: Clock;
  readonly standbyReports?: AskReports | undefined;
  readonly signal?: AbortSignal;
}

/** The state of a cluster at one moment. It can be cloned to another thread. */
export interface Snapshot extends ClusterFacts {
  readonly wallMs: number;
  readonly revision: Revision;
  readonly formation: Formation;
  readonly membership: MembershipView;
  readonly leader: NodeId | undefined;
  readonly nodes: readonly ClusterNode[];
  readonly objects: readonly CatalogEntry[];
  /** The sessions and claims of nodes. */
  readonly workloadKeys: readonly CatalogEntry[];
  /** The catalog keys of all Secrets and ConfigMaps. */
  readonly sourceKeys: readonly Uint8Array[];
  /** The keys within those that a pod reads by key, by `refText`. No value is copied. */
  readonly dataKeys: ReadonlyMap<string, readonly string[]>;
  readonly standbyReports: StandbyReports;
}

const pageLimits = { limit: 250, maxBytes: 1_048_576, count: false } as const;

const selectors: readonly ResourceSelector[] = [
  ...activeSelectors.filter(
    ({ group, kind }) => kind !== "Event" && kind !== "Endpoints" && group !== "discovery.k8s.io",
  ),
  ...rehearsedFaces.values().map((group) => ({ group })),
  ...unitSelectors,
  standbyKind,
];

async function readAll(
  source: SnapshotSource,
  requests: readonly RangeRequest[],
  revision: Revision,
): Promise<CatalogEntry[]> {
  const { catalog, clock, signal } = source;
  const all: CatalogEntry[] = [];
  for (const request of requests) {
    for (let { start } = request; ;) {
      const page = { ...request, ...pageLimits, start, revision };
      const { entries, more } = await catalog.range(page, { consistency: "stale", ...(signal && { signal }) });
      // Cloning a view would copy the whole buffer behind it.
      for (const entry of entries)
        all.push({ ...entry, key: new Uint8Array(entry.key), value: new Uint8Array(entry.value) });
      const last = entries.at(-1);
      if (last === undefined) break;
      await new Promise<void>((resolve) => clock.nextTurn(resolve));
      if (!more) break;
      start = keyAfter(last.key);
    }
  }
  return all;
}

/** Reads the catalog at one revision. Needs a quorum. */
export async function takeSnapshot(source: SnapshotSource): Promise<Snapshot> {
  const { catalog, nodes, clock, signal, strategy, topology, unableVoters, logVoters, usage, repository } = source;
  const keys = { start: privateKey(workloadKeys, Uint8Array.of(0)), end: privateKey(workloadKeys, Uint8Array.of(255)) };
  const { revision } = await catalog.range(
    { ...keys, limit: 1, count: false },
    { consistency: "linearizable", ...(signal && { signal }) },
  );
  const sources = ["ConfigMap", "Secret"].map((kind) => ({ ...resourceRange({ group: "", kind }), keysOnly: true }));
  const { self, members } = nodes.membership();
  return {
    ...{ revision, strategy, unableVoters, logVoters, usage, repository },
    topology: topology && { name: topology.name, minNodes: topology.minNodes },
    wallMs: clock.wallMs(),
    formation: nodes.formation(),
    membership: { self, members: new Map(members) },
    leader: nodes.leader(),
    nodes: nodes.list(),
    objects: await readAll(source, selectors.map(resourceRange), revision),
    workloadKeys: await readAll(source, [keys], revision),
    sourceKeys: (await readAll(source, sources, revision)).map(({ key }) => key),
    dataKeys: await readDataKeys(source, revision),
    // After the records, as the controller asks: an older report would lack the snapshot that a record names.
    standbyReports: source.standbyReports ? await readReports(source.objects, source.standbyReports) : new Map(),
  };
}
