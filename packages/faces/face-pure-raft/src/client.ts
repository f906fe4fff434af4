/**
 * The client of a control socket. It loads none of the face.
 *
 * @packageDocumentation
 */
export { controlClient, type ControlClient, type ControlClientOptions } from "./control/client.ts";
export type { CallOptions } from "./control/connection.ts";
export { applyCompleted, type CompletedApply } from "./completed-apply.ts";
