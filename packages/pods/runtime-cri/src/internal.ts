/** For Revoada's own packages. Any release may change it. */
export type { PodDns } from "./core/sandbox-config.ts";
export { inspectRuntime, type RuntimeInfo } from "./inspect.ts";
export type { BlobSource, PinnedImage } from "./peer-images.ts";
export { runsInUserNamespace } from "./user-namespace.ts";
