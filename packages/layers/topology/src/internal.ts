/** For Revoada's own packages. Any release may change it. */
export { isFormed } from "./reactor/desired-shape.ts";
export { givenUpBy } from "./reactor/given-up.ts";
export { type LeaderSituation, nextLeaderAction } from "./reactor/leader-action.ts";
export { compareVersions } from "./reactor/migration.ts";
export { placementFault } from "./reactor/placement.ts";
export { ReplicationObserver, type ReplicationStatus } from "./reactor/replication-observer.ts";
export { checkedTopology } from "./strategies/checked.ts";
export { topologyNames } from "./strategies/strategies.ts";
export { BrokenPromiseError } from "./testing/promises.ts";
