/**
 * The client of a control socket. It loads none of the face.
 *
 * @packageDocumentation
 */
export { type ControlClient, controlClient, type ControlClientOptions } from "@revoada/control/client";
