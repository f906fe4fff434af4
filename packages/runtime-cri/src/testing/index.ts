/**
 * Isolated machines with a containerd of their own, for tests and benchmarks.
 *
 * @packageDocumentation
 */
export { CriClient } from "../cri/client.ts";
export { cgroupOf, ownerOf } from "../owner.ts";
export { buildImage, type ImageRecipe } from "./image.ts";
export { Machine, testImage, whyNoContainers } from "./machine.ts";
