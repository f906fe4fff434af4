/**
 * A device plugin for tests, and a client of the pod resources API.
 *
 * @packageDocumentation
 */
export type { ContainerSetup } from "../core/messages.ts";
export { askPodResources } from "./pod-resources-client.ts";
export { TestPlugin, type TestPluginOptions } from "./test-plugin.ts";
