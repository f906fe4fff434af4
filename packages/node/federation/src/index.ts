/**
 * One handle that applies, gets, lists, deletes and watches over several clusters, in this process or on other machines.
 *
 * @packageDocumentation
 */
export { type FromMember, MemberError } from "./errors.ts";
export { federate, type Federation, type FederationOptions } from "./federation.ts";
export type { MemberEvent } from "./member-watch.ts";
export type { Member } from "./members.ts";
export { byNamespace, first, type RoutingPolicy, spread } from "./policies.ts";
export { remoteCluster, type RemoteClusterOptions } from "./remote/remote-cluster.ts";
export type { FederatedEvent, WatchCursor } from "./watch.ts";
