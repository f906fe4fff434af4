/** What the harness's plugin needs of this package. Any release may change it. */
export { type ContainerSetup } from "../core/messages.ts";
export { apiVersion } from "../core/registration.ts";
export { type Handlers, serveGrpc } from "../grpc-server.ts";
export { pluginDirectoryOf, registrationSocketOf, resourcesSocketOf } from "../kubelet-sockets.ts";
export { methodOf } from "../protocol.ts";
