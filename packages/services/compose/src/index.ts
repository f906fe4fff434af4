/**
 * Translates a Compose project into Kubernetes objects. It reads no file and asks no cluster.
 *
 * @packageDocumentation
 */
export { translate } from "./translate.ts";
export type { ComposeProject, TranslateOptions, Translation } from "./types.ts";
