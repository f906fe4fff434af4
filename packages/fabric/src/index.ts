/**
 * The vocabulary of Revoada: strategies, faces, resources, roles, the interfaces between the layers, and their errors.
 *
 * Every other package depends on this one, and this one on none. Contract tests for implementations are under `@revoada/fabric/contract/*`, in-memory
 * implementations for tests and examples under `@revoada/fabric/memory`, those of the host under `@revoada/fabric/node`.
 *
 * @packageDocumentation
 */
export { beginsWithByteOrderMark } from "./cbor/cbor-text.ts";
export * from "./util/abort.ts";
export * from "./util/bytes.ts";
export * from "./cbor/cbor.ts";
export * from "./errors.ts";
export * from "./formation/chain-rules.ts";
export * from "./util/check.ts";
export type * from "./declaration/face.ts";
export * from "./declaration/face-parse.ts";
export * from "./formation/formation.ts";
export * from "./util/hint-feed.ts";
export * from "./ids.ts";
export * from "./declaration/liveness.ts";
export * from "./util/map-async.ts";
export * from "./objects/object-catalog.ts";
export * from "./util/paced-chunks.ts";
export * from "./util/serial-map.ts";
export * from "./declaration/prescribed.ts";
export * from "./objects/private-keys.ts";
export * from "./util/repeated-lines.ts";
export * from "./formation/replicas.ts";
export type * from "./objects/resource.ts";
export * from "./objects/resource-key.ts";
export * from "./declaration/session-timings.ts";
export * from "./declaration/strategy.ts";
export * from "./declaration/strategy-parse.ts";
export * from "./formation/transition.ts";
export type * from "./seams/agent.ts";
export type * from "./seams/archive.ts";
export type * from "./seams/attestor.ts";
export type * from "./seams/catalog.ts";
export type * from "./seams/clock.ts";
export type * from "./seams/consensus.ts";
export type * from "./seams/container-runtime.ts";
export * from "./seams/content-store.ts";
export type * from "./seams/control.ts";
export type * from "./seams/discovery.ts";
export type * from "./seams/disk.ts";
export type * from "./seams/duty.ts";
export * from "./seams/face.ts";
export type {
  FaceBootFiles,
  FaceControllerContext,
  FaceControllerModule,
  FacePlugin,
  FacePluginModule,
} from "./seams/face-plugin.ts";
export type * from "./seams/format-adapter.ts";
export type * from "./seams/identity.ts";
export * from "./seams/lease.ts";
export type * from "./seams/log-store.ts";
export * from "./seams/logger.ts";
export type * from "./seams/machine-store.ts";
export type * from "./seams/membership.ts";
export * from "./seams/node-policy.ts";
export * from "./seams/objects.ts";
export * from "./seams/pod-runtime.ts";
export type * from "./seams/served-face.ts";
export type * from "./seams/topology-strategy.ts";
export type * from "./seams/transport.ts";
