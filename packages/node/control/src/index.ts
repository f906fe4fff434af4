/**
 * The server of a node's control socket: the native face's verbs, and methods that the node registers.
 *
 * Plumbing between Revoada's packages. Programs import these names from `@revoada/face-pure-raft`.
 *
 * @internal
 * @packageDocumentation
 */
export { controlRegistry, type ControlRegistry } from "./socket/registry.ts";
export { controlServer, type ControlServer, type ControlServerOptions } from "./socket/server.ts";
