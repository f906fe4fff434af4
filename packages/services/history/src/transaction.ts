/** Turns a plan into one transaction. Only new Secrets are written ahead of it: nothing uses them until it commits. */
import { codec } from "@revoada/backup/internal";
import type { CatalogOperation, Compare, ObjectWrite, ResourceRef, Revision } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { resourceKey } from "@revoada/fabric/objects";
import type { Transaction } from "@revoada/standby/internal";
import {
  afterDeletion,
  catalogLeases,
  type RevisionCondition,
  operationOf,
  projectLeaseRef,
  refOf,
  valueOf,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { isPart } from "./core/capture.ts";
import { isProgram, type Objects } from "./core/kinds.ts";
import type { Plan } from "./core/plan.ts";
import { refuse } from "./core/refusal.ts";
import { type Job, readState, type State } from "./project.ts";

/** Within the catalog's limits, with room for the volume's record. */
const maxOperations = 1_000;
const maxBytes = 3.5 * 2 ** 20;
/** A renewal of the lease fails an attempt. */
const maxRemovals = 5;

const put = (object: KubernetesObject): ObjectWrite => ({ type: "put", ref: refOf(object), value: valueOf(object) });

/** The Secrets that do not exist now. Shipped files make them the bulk of a project. */
export function newSecrets({ written }: Plan, { stored }: State): Objects {
  const names = new Set(stored.flatMap(({ ref }) => (ref.kind === "Secret" ? ref.name : [])));
  return written.filter(({ kind, metadata }) => kind === "Secret" && !names.has(metadata.name));
}

/** It expects all objects of the project, so the point that undoes it has exactly what it replaces. Throws `HISTORY_REFUSED` if it is too large. */
export function transactionOf(plan: Plan, state: State, wallMs: number, without: Objects = []): Transaction {
  const removal = (object: KubernetesObject): ObjectWrite => {
    const held = afterDeletion(object, wallMs);
    return held === undefined ? { type: "delete", ref: refOf(object) } : put(held);
  };
  const writes = [...plan.written.filter((one) => !without.includes(one)).map(put), ...plan.deleted.map(removal)];
  const revisions = new Map(state.stored.map(({ ref, revision }) => [formatResourceRef(ref), revision]));
  const refs = [...writes.map(({ ref }) => ref), ...[...state.objects.filter(isPart), ...without].map(refOf)];
  const expect = Array.from(new Map(refs.map((ref) => [formatResourceRef(ref), ref])), ([id, ref]) => ({
    ref,
    revision: revisions.get(id) ?? (0 as const),
  }));
  const bytes = writes.reduce(
    (sum, one) => sum + (one.type === "put" ? codec.encode(one.value, one.ref).length : 0),
    0,
  );
  if (expect.length > maxOperations || bytes > maxBytes)
    refuse(
      `${expect.length} objects with ${Math.ceil(bytes / 2 ** 20)} MiB are too many for one commit; restore a backup instead`,
    );
  return { expect, writes };
}

/** For a commit that has no volume's record. False if an expectation does not hold. */
export async function commit(
  { host }: Job,
  { expect, writes }: Transaction,
  further: CatalogOperation,
): Promise<boolean> {
  const compare = expect.map(({ ref, revision }): Compare => ({
    key: resourceKey(ref),
    target: "modRevision",
    is: "=",
    value: revision,
  }));
  const operations = writes.map((one): CatalogOperation => {
    const key = resourceKey(one.ref);
    return one.type === "put" ? { type: "put", key, value: codec.encode(one.value, one.ref) } : { type: "delete", key };
  });
  host.signal.throwIfAborted();
  return (await host.catalog.txn({ compare, then: [...operations, further], else: [] })).succeeded;
}

/** The journal names them first, so that a rollback that fails leaves none behind. */
export async function stage({ host, store }: Job, secrets: Objects): Promise<void> {
  const journal = await store.journal();
  if (journal === undefined || secrets.length === 0) return;
  const staged = [...new Set([...journal.staged, ...secrets.map(({ metadata }) => metadata.name)])];
  await store.setJournal({ ...journal, staged });
  for (const secret of secrets)
    await host.objects.write(
      { expect: [{ ref: refOf(secret), revision: 0 }], writes: [put(secret)] },
      { signal: host.signal },
    );
}

/**
 * Deletes those of these Secrets that no program uses. Their names come from their content, so an `up` may have taken one over. If another
 * operation has the project, it may be about to use one, and they stay until the next `up` or `down`.
 */
export async function unstage(job: Job, names: readonly string[], operationId: string | undefined): Promise<void> {
  const { host, namespace } = job;
  for (let attempt = 0; names.length > 0 && attempt < maxRemovals; attempt += 1) {
    const lease = await catalogLeases(host, namespace).read(host.signal);
    if (lease !== undefined && operationOf(lease).id !== operationId) return;
    const revision = Number(lease?.metadata.resourceVersion ?? 0) as Revision;
    if (await removeUnused(job, names, { ref: projectLeaseRef(namespace), revision })) return;
  }
}

async function removeUnused(job: Job, names: readonly string[], condition: RevisionCondition): Promise<boolean> {
  const { host, namespace } = job;
  const programs = JSON.stringify((await readState(job)).objects.filter(isProgram));
  const unused = names.filter((name) => !programs.includes(`"${name}"`));
  const refs = unused.map((name): ResourceRef => ({ kind: "Secret", namespace, name }));
  if (refs.length === 0) return true;
  const writes = refs.map((ref): ObjectWrite => ({ type: "delete", ref }));
  return (await host.objects.write({ expect: [condition], writes }, { signal: host.signal })).succeeded;
}
