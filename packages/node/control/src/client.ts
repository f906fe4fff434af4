/**
 * What a command needs to call a node. It loads neither the server nor the face.
 *
 * Plumbing between Revoada's packages. Programs import `controlClient` from `@revoada/face-pure-raft`.
 *
 * @internal
 * @packageDocumentation
 */
export { applyCompleted, type CompletedApply } from "./completed-apply.ts";
export { controlClient, type ControlClient, type ControlClientOptions } from "./socket/client.ts";
