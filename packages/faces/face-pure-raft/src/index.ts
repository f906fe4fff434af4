/**
 * The native face of Revoada and its client, in-process, over the transport and over a local socket.
 *
 * @packageDocumentation
 */
export { type ControlClient, controlClient, type ControlClientOptions } from "@revoada/control/client";
export {
  controlRegistry,
  type ControlRegistry,
  controlServer,
  type ControlServer,
  type ControlServerOptions,
} from "@revoada/control";
export { pureRaftFace, type PureRaftFaceOptions } from "./face.ts";
export { remoteFace, type RemoteFaceOptions } from "./peers/remote-face.ts";
export { serveFace, type ServeFaceOptions } from "./peers/serve-face.ts";
