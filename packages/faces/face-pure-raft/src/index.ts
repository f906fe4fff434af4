/**
 * The native face of Revoada and its client, in-process, over the transport and over a local socket.
 *
 * @packageDocumentation
 */
export { controlClient, type ControlClient, type ControlClientOptions } from "./control/client.ts";
export { controlRegistry, type ControlRegistry } from "./control/registry.ts";
export { controlServer, type ControlServer, type ControlServerOptions } from "./control/server.ts";
export { pureRaftFace, type PureRaftFaceOptions } from "./face.ts";
export { remoteFace, type RemoteFaceOptions } from "./peers/remote-face.ts";
export { serveFace, type ServeFaceOptions } from "./peers/serve-face.ts";
