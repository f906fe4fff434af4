import type { Catalog, Clock, Leases, Logger, Messenger, NodeId, Revision, WatchBatch } from "@revoada/fabric";
import { refuseAsync, refuseUnknownToLayer } from "@revoada/utils";
import { SpacesUnsupportedError } from "./errors.ts";
import { type RemoteCatalog, remoteCatalog } from "./peers/remote-catalog.ts";
import { serveCatalog } from "./peers/serve-catalog.ts";

export interface ClusterCatalogOptions {
  readonly transport: Messenger;
  /** The catalog of this node's replica, used and served while it has one. */
  readonly local: Catalog;
  /** Chooses the catalog that a peer is served. Default: `local` for every peer. */
  readonly catalogFor?: (peer: NodeId) => Catalog;
  /** While false, writes and renewals go to another replica, even if this node holds one. Default: always true. */
  readonly writesLocally?: () => boolean;
  /** Other nodes that hold a replica, the likely leader first. */
  readonly replicas: () => readonly NodeId[];
  /** True while this node holds a replica. */
  readonly holdsReplica: () => boolean;
  /** Calls the listener when `holdsReplica` may have changed, until the returned function is called. */
  readonly onReplicaChange: (listener: () => void) => () => void;
  readonly clock: Clock;
  readonly logger?: Logger;
}

/** A catalog that stays valid when the node's role changes. */
export interface ClusterCatalog extends Catalog, Disposable {
  /** Ends every watch and stops serving. The local catalog stays open. */
  close(): void;
}

/**
 * Creates a catalog that uses the local replica if there is one, and a remote replica otherwise.
 *
 * Watches continue at the next revision when it switches. Also serves the local catalog to nodes without a replica.
 */
export function clusterCatalog(options: ClusterCatalogOptions): ClusterCatalog {
  refuseUnknownToLayer("clusterCatalog", options, [
    "transport",
    "local",
    "catalogFor",
    "writesLocally",
    "replicas",
    "holdsReplica",
    "onReplicaChange",
    "clock",
    "logger",
  ]);
  refuseAsync("clusterCatalog", options, ["writesLocally", "holdsReplica"]);
  return new SwitchingCatalog(options);
}

class SwitchingCatalog implements ClusterCatalog {
  readonly leases: Leases;
  readonly #options: ClusterCatalogOptions;
  readonly #remote: RemoteCatalog;
  readonly #withdraw: () => void;
  readonly #life = new AbortController();

  constructor(options: ClusterCatalogOptions) {
    const { local, replicas, writesLocally: _writesLocally, ...served } = options;
    const { transport, clock } = served;
    this.#options = options;
    // A node that writes to its own replica makes no remote calls, not even to follow duties.
    this.#remote = remoteCatalog({ transport, clock, replicas: () => (this.#writesLocally() ? [] : replicas()) });
    this.#withdraw = serveCatalog({ ...served, catalog: local });
    this.leases = this.#switchingLeases();
  }

  revision(): Revision {
    return this.#current.revision();
  }

  compactedRevision(): Revision {
    return this.#current.compactedRevision();
  }

  counts(): ReturnType<Catalog["counts"]> {
    return this.#current.counts();
  }

  get(...input: Parameters<Catalog["get"]>): ReturnType<Catalog["get"]> {
    return this.#current.get(...input);
  }

  range(...[request, options]: Parameters<Catalog["range"]>): ReturnType<Catalog["range"]> {
    const catalog = this.#current;
    const { revision } = request;
    // A list can begin at another replica, and go on at this node's new one. A linearizable read waits until that has caught up.
    const isBehind = revision !== undefined && revision > catalog.revision() && revision <= this.#remote.revision();
    return catalog.range(request, isBehind ? { ...options, consistency: "linearizable" } : options);
  }

  txn(...input: Parameters<Catalog["txn"]>): ReturnType<Catalog["txn"]> {
    return this.#writer.txn(...input);
  }

  readonly askSpace: Catalog["askSpace"] = (owner, request, options) =>
    this.#writer.askSpace?.(owner, request, options) ?? Promise.reject(new SpacesUnsupportedError());

  async compact(...input: Parameters<Catalog["compact"]>): ReturnType<Catalog["compact"]> {
    return this.#writer.compact(...input);
  }

  snapshot(...input: Parameters<Catalog["snapshot"]>): ReturnType<Catalog["snapshot"]> {
    return this.#current.snapshot(...input);
  }

  async restore(...input: Parameters<Catalog["restore"]>): ReturnType<Catalog["restore"]> {
    return this.#writer.restore(...input);
  }

  watch(request: Parameters<Catalog["watch"]>[0]): AsyncIterable<WatchBatch> {
    // Opened now to fix the start revision.
    const first = this.#begin(request);
    return { [Symbol.asyncIterator]: () => this.#watch(request, first) };
  }

  close(): void {
    this.#life.abort();
    this.#withdraw();
    this.#remote.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  get #current(): Catalog {
    return this.#options.holdsReplica() ? this.#options.local : this.#remote;
  }

  get #writer(): Catalog {
    return this.#writesLocally() ? this.#options.local : this.#remote;
  }

  #writesLocally(): boolean {
    return this.#options.holdsReplica() && this.#options.writesLocally?.() !== false;
  }

  #begin(request: Parameters<Catalog["watch"]>[0]): Section {
    const catalog = this.#current;
    const switched = new AbortController();
    const signal = AbortSignal.any([request.signal, switched.signal, this.#life.signal]);
    return { catalog, switched, batches: catalog.watch({ ...request, signal }) };
  }

  async *#watch(request: Parameters<Catalog["watch"]>[0], first: Section): AsyncGenerator<WatchBatch, void, undefined> {
    let section = first;
    let next = request.fromRevision;
    const endSection = (): void => {
      if (this.#current !== section.catalog) section.switched.abort();
    };
    const release = this.#options.onReplicaChange(endSection);
    try {
      while (!request.signal.aborted && !this.#life.signal.aborted) {
        endSection();
        for await (const batch of section.batches) {
          next = (batch.revision + 1) as Revision;
          yield batch;
        }
        next ??= (section.catalog.revision() + 1) as Revision;
        section = this.#begin({ ...request, fromRevision: next });
      }
    } finally {
      release();
    }
  }

  #switchingLeases(): Leases {
    const current = (): Leases => this.#current.leases;
    const { local } = this.#options;
    const remote = this.#remote;
    return {
      get supported() {
        return current().supported;
      },
      grant: async (...input) => this.#writer.leases.grant(...input),
      keepAlive: async (...input) => this.#writer.leases.keepAlive(...input),
      revoke: async (...input) => this.#writer.leases.revoke(...input),
      timeToLive: async (...input) => this.#writer.leases.timeToLive(...input),
      keys: async (...input) => current().keys(...input),
      list: async (...input) => current().list(...input),
      duties: () => current().duties(),
      onDutiesChange: (listener) => {
        const releases = [local, remote].map(({ leases }) =>
          leases.onDutiesChange(() => {
            if (current() === leases) listener();
          }),
        );
        return () => {
          for (const release of releases) release();
        };
      },
    };
  }
}

/** The part of a watch that one catalog serves. */
interface Section {
  readonly catalog: Catalog;
  readonly switched: AbortController;
  readonly batches: AsyncIterable<WatchBatch>;
}
