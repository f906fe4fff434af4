/** The default peer port. */
export const defaultPort = 7400;
/** Where a new node listens for its peers by default. */
export const defaultListen: string = `127.0.0.1:${defaultPort}`;
/** The default time between comparisons of the replicas' states. */
export const defaultStateCheckSeconds = 3600;
/** By default a join token admits 64 nodes within an hour. */
export const tokenDefaults: { readonly ttlMs: number; readonly uses: number } = { ttlMs: 3_600_000, uses: 64 };
/** How long a node waits by default to leave, to remove another, or to rotate its key. */
export const defaultMembershipTimeoutMs = 60_000;
/** By default a voter keeps five snapshots, 15 minutes apart. */
export const snapshotDefaults: { readonly keep: number; readonly intervalMs: number } = {
  keep: 5,
  intervalMs: 900_000,
};
/** By default the cluster keeps an Event for an hour, as Kubernetes does, and the last 100 incidents. */
export const retentionDefaults: { readonly eventMs: number; readonly incidents: number } = {
  eventMs: 3_600_000,
  incidents: 100,
};
