/**
 * The replicated resource catalog: MVCC revisions, compare-and-swap, watch and snapshots.
 *
 * `catalogMachine` is the deterministic state machine that every replica runs over a `MachineStore`. `catalog` is the
 * API of one replica. `memoryStore` keeps the state in memory; the durable store is in `@revoada/catalog/file`.
 *
 * @packageDocumentation
 */
export { catalog, type CatalogFront, type CatalogOptions } from "./catalog.ts";
export { clusterCatalog, type ClusterCatalog, type ClusterCatalogOptions } from "./cluster-catalog.ts";
export { catalogLimits } from "./core/limits.ts";
export { localCatalog, type LocalCatalogOptions } from "./local-catalog.ts";
export { catalogMachine, type CatalogMachine } from "./machine.ts";
export { remoteCatalog, type RemoteCatalog, type RemoteCatalogOptions } from "./peers/remote-catalog.ts";
export { serveCatalog, type ServeCatalogOptions } from "./peers/serve-catalog.ts";
export { memoryStore } from "./store/memory-store.ts";
