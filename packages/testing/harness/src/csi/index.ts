/**
 * A CSI driver over loop devices, and stand-ins for its sidecars. For tests, as root on Linux.
 *
 * @packageDocumentation
 */
export { type DriverCall, type DriverOptions, DriverRefusal, serveDriver } from "./driver-server.ts";
export { LoopDriver, type LoopNode, whyNoLoopDriver } from "./loop-driver.ts";
export { loopDriverObjects, runSidecars, type SidecarConnection } from "./sidecars.ts";
