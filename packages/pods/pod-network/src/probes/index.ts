/**
 * Sends and answers packets that take the way of a pod's traffic. Not covered by semver.
 *
 * @packageDocumentation
 */
export type { NetworkLayout } from "../core/layout.ts";
export { askFromHost, type EchoResult } from "./echo.ts";
export { ProbeEndpoint } from "./probe-endpoint.ts";
