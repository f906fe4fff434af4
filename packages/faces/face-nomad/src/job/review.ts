// What the controller will say to a manifest, for `revoada apply`.
import type { CatalogObject, ResourceReview, ResourceSelector } from "@revoada/fabric";
import { systemRandom } from "@revoada/fabric/node";
import { unknownFieldsError } from "@revoada/workload/internal/controller";
import { ApiError } from "../errors.ts";
import { objectName } from "../names.ts";
import { obstaclesOf, specOfManifest } from "../scheduler/jobs.ts";
import { createDefaults } from "../state/defaults.ts";
import { MemoryState } from "../state/state.ts";
import { jobKey, type Rows, schemas, type TableName, type TableSchema } from "../state/tables.ts";
import { Transaction } from "../state/transaction.ts";
import type { JobManifest } from "./manifest.ts";
import { checkJob, jobWarningList } from "./support.ts";
import type { JobSpec } from "./types.ts";

/** Reads the stored objects that match. With a `name`, only that one. */
export type ObjectReader = (selector: ResourceSelector, name?: string) => Promise<readonly CatalogObject[]>;

async function stateFor(spec: JobSpec, read: ObjectReader): Promise<Transaction> {
  const state = new MemoryState();
  const load = async (table: TableName, name?: string, namespace?: string): Promise<void> => {
    const schema: TableSchema<Rows[TableName]> = schemas[table];
    const selector = { group: schema.group, kind: schema.kind, ...(namespace === undefined ? {} : { namespace }) };
    for (const object of await read(selector, name)) {
      try {
        const row = schema.decode(object);
        state.set(table, schema.key(row), row);
      } catch {
        // The controller ignores it too.
      }
    }
  };
  await Promise.all([
    load("namespaces", objectName(spec.Namespace)),
    load("pools", objectName(spec.NodePool)),
    load("jobs", objectName(jobKey(spec))),
    load("scheduler"),
    load("kubeNamespaces", objectName(spec.Namespace)),
    load("limitRanges", undefined, objectName(spec.Namespace)),
    load("quotas", undefined, objectName(spec.Namespace)),
  ]);
  if (state.all("quotas").length > 0) await load("pods", undefined, spec.Namespace);
  const tx = new Transaction(state, { nowMs: 0, revision: 0, random: systemRandom() });
  createDefaults(tx);
  return tx;
}

const oneLine = (text: string): string => text.trim().replaceAll(/\s*\n\s*/g, " ");

/** Why a Job is invalid, or else the warnings of `nomad job run`, and what in the cluster keeps it from running for now. */
export async function reviewJob(manifest: object, read: ObjectReader): Promise<ResourceReview> {
  const unknown = unknownFieldsError(manifest);
  if (unknown !== undefined) return { error: unknown, warnings: [] };
  let spec: JobSpec;
  try {
    spec = specOfManifest(manifest as JobManifest);
    checkJob(spec);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return { error: oneLine(error.message), warnings: [] };
  }
  return { warnings: [...jobWarningList(spec), ...obstaclesOf(await stateFor(spec, read), spec)].map(oneLine) };
}
