/**
 * Turns job files into catalog objects, for `revoada apply` and `revoada delete`.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import { dirname } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { FormatInvalidError } from "@revoada/format";
import type { KubernetesObject } from "@revoada/workload/objects";
import { jobManifest } from "./job/manifest.ts";
import { type JobspecOptions, parseJobspec } from "./jobspec/parse.ts";

/** Options of {@link objectsOfFile}. */
export interface JobFileOptions extends JobspecOptions {
  /** The namespace of a job that names none. */
  readonly namespace?: string | undefined;
}

/** The Job of a job file. `file()` reads relative to `path`. Throws `FORMAT_INVALID` if the job is invalid or cannot run. */
export function objectsOfFile(path: string, text: string, options: JobFileOptions = {}): KubernetesObject[] {
  const { source = path } = options;
  // Windows line ends would otherwise reach scripts in heredocs.
  const job = parseJobspec(text.replaceAll("\r\n", "\n"), { directory: dirname(path), ...options, source });
  try {
    return [jobManifest({ ...job, Namespace: job["Namespace"] ?? options.namespace })];
  } catch (error) {
    throw isFabricError(error) ? new FormatInvalidError(source, error.message.trim()) : error;
  }
}
