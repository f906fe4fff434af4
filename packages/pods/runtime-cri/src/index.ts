/**
 * Runs pods through containerd or CRI-O: the `PodRuntime` seam over CRI v1.
 *
 * @packageDocumentation
 */
export type { PodDns, PortMapping, Resolver } from "./core/sandbox-config.ts";
export type { ImageRetention } from "./images.ts";
export { inspectRuntime, type RuntimeInfo } from "./inspect.ts";
export type { BlobSource, ImageBlob, PinnedImage } from "./peer-images.ts";
export { type CriRuntime, criRuntime, type CriRuntimeOptions } from "./runtime.ts";
export { runsInUserNamespace } from "./user-namespace.ts";
