import type { KubernetesObject } from "@revoada/workload/objects";
import { apiVersion, objectName } from "../names.ts";
import { canonicalize } from "./canonicalize.ts";
import { checkJob } from "./support.ts";
import type { JobSpec } from "./types.ts";

/** A job as `revoada apply`, `get` and `delete` see it. The controller registers `spec` whenever it changes. */
export interface JobManifest extends KubernetesObject {
  readonly spec: unknown;
  readonly status?: {
    /** The job's status, or `refused`. */
    readonly phase?: string;
    readonly version?: number;
    readonly type?: string;
    /** Why `spec` was refused. */
    readonly message?: string;
  };
}

export function manifestOf(job: JobSpec): JobManifest {
  return { apiVersion, kind: "Job", metadata: { name: objectName(job.ID), namespace: job.Namespace }, spec: job };
}

/** The object to store for a job of the API. Throws `NOMAD_REQUEST_REFUSED` with every reason why it cannot run. */
export function jobManifest(apiJob: unknown): JobManifest {
  const job = canonicalize(apiJob);
  checkJob(job);
  return manifestOf(job);
}
