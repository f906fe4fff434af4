/**
 * Runs pods through containerd or CRI-O: the `PodRuntime` seam over CRI v1.
 *
 * @packageDocumentation
 */
export { criRuntime, type CriRuntime, type CriRuntimeOptions } from "./runtime.ts";
