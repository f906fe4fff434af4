/**
 * Isolated machines with a containerd of their own, and a visitor of their apps, for tests and benchmarks.
 *
 * @packageDocumentation
 */
export { CriClient } from "../cri/client.ts";
export { cgroupOf, ownerOf } from "../owner.ts";
export { buildImage, type ImageRecipe } from "./image.ts";
export { Machine, testImage, whyNoContainers } from "./machine.ts";
export { type Acknowledged, type AppState, Visitor } from "./visitor.ts";
