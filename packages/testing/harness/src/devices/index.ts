/**
 * A device plugin for tests, and a client of the pod resources API.
 *
 * @packageDocumentation
 */
export type { ContainerSetup } from "@revoada/devices/internal/testing";
export { askPodResources } from "./pod-resources-client.ts";
export { TestPlugin, type TestPluginOptions } from "./test-plugin.ts";
