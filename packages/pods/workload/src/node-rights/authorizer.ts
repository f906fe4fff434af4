import {
  type Catalog,
  type CatalogEvent,
  FabricError,
  isFabricError,
  type LeaseId,
  type LeaseOptions,
  type Leases,
  type LimitedPeer,
  type NodePolicy,
} from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { keyAfter, mapAsync } from "@revoada/utils";
import { NodeLeases } from "./leases.ts";
import { isWithinPods, mayConcern } from "./pod-audience.ts";
import { isInPolicyView, policyView } from "./policy-view.ts";
import { NodeReads } from "./reads.ts";
import type { NodeAuthorizerOptions } from "./scope.ts";
import { NodeWrites } from "./writes.ts";

/** Nothing on a worker waits for a revision, and at the default rate hundreds of them would get thousands of notifications a second. */
const progressMs = 2_000;

interface Rights {
  readonly reads: NodeReads;
  readonly writes: NodeWrites;
  readonly leases: NodeLeases;
}

/**
 * Limits a node to what its agent needs for the pods that were bound to it, as Kubernetes' Node authorizer and NodeRestriction limit a kubelet.
 *
 * Calls reject with `CLUSTER_NODE_RESTRICTED`, and with a retryable `RAFT_NO_QUORUM` while the replica knows no name for the node.
 */
export function nodeAuthorizer(options: NodeAuthorizerOptions): NodePolicy {
  return { catalogFor: (peer, catalog) => restrictedCatalog(peer, catalog, options) };
}

function restrictedCatalog(peer: LimitedPeer, catalog: Catalog, options: NodeAuthorizerOptions): Catalog {
  let known: Rights | undefined;
  /** Undefined while the peer has full rights. */
  const rights = (): Rights | undefined => {
    if (!peer.isRestricted()) return undefined;
    const name = peer.name();
    // An empty list of pods would make the node stop its programs.
    if (name === undefined)
      throw new FabricError("RAFT_NO_QUORUM", "no name is committed for this node", { retryable: true });
    if (known?.reads.node === name) return known;
    const own = new NodeLeases(name, catalog.leases);
    const writes = new NodeWrites({ id: peer.id, name }, catalog, own, options);
    return (known = { reads: new NodeReads(name, catalog, options), writes, leases: own });
  };
  const view = policyView(catalog, options.codec);
  const forbid = (action: string): void => {
    if (peer.isRestricted()) throw new NodeRestrictedError(action);
  };
  const askSpace = catalog.askSpace?.bind(catalog);
  const report = (error: unknown): never => {
    if (isFabricError(error, "CLUSTER_NODE_RESTRICTED")) peer.onRefusedWrite?.(error.message);
    throw error;
  };
  const leases = restrictedLeases(catalog.leases, () => rights()?.leases, forbid);
  return {
    leases: { ...leases, grant: (request, call) => leases.grant(request, call).catch(report) },
    revision: () => catalog.revision(),
    compactedRevision: () => catalog.compactedRevision(),
    counts: () => catalog.counts(),
    get: async (key, read) => (rights()?.reads ?? catalog).get(key, read),
    range: async (request, read) =>
      (isInPolicyView(request.start) ? view : (rights()?.reads ?? catalog)).range(request, read),
    txn: async (transaction, call) => (rights()?.writes ?? catalog).txn(transaction, call).catch(report),
    watch(request) {
      if (isInPolicyView(request.start)) return view.watch(request);
      const { start, end = keyAfter(start), signal } = request;
      const reads = rights()?.reads;
      reads?.partsOf({ start, end });
      const hints = reads && {
        progressMs,
        ...(isWithinPods({ start, end }) && {
          matchesEvent: (event: CatalogEvent) => mayConcern(event, reads.node, options.codec) || !peer.isRestricted(),
        }),
      };
      return mapAsync(
        catalog.watch({ ...request, ...hints }),
        (batch) => rights()?.reads.filter(batch) ?? batch,
        signal,
      );
    },
    askSpace:
      askSpace &&
      (async (...call) => {
        forbid("use a key space");
        return askSpace(...call);
      }),
    async compact(revision, call) {
      forbid("compact the catalog");
      return catalog.compact(revision, call);
    },
    async *snapshot(call) {
      forbid("save a snapshot");
      yield* catalog.snapshot(call);
    },
    async restore(chunks, call) {
      forbid("restore a snapshot");
      return catalog.restore(chunks, call);
    },
  };
}

function restrictedLeases(leases: Leases, own: () => NodeLeases | undefined, forbid: (action: string) => void): Leases {
  const ifOwn =
    <T>(call: (id: LeaseId, options?: LeaseOptions) => Promise<T>) =>
    async (id: LeaseId, options?: LeaseOptions): Promise<T> => {
      await own()?.requireOwn(id, options);
      return call(id, options);
    };
  return {
    supported: leases.supported,
    grant: async (request, options) => (own() ?? leases).grant(request, options),
    keepAlive: ifOwn((id, options) => leases.keepAlive(id, options)),
    revoke: ifOwn((id, options) => leases.revoke(id, options)),
    timeToLive: ifOwn((id, options) => leases.timeToLive(id, options)),
    keys: ifOwn((id, options) => leases.keys(id, options)),
    async list(options) {
      forbid("list leases");
      return leases.list(options);
    },
    duties: () => leases.duties(),
    onDutiesChange: (listener) => leases.onDutiesChange(listener),
  };
}
