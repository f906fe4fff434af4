import type { CatalogObject, ResourceRef, ResourceSelector, Revision } from "@revoada/fabric";
import { keepWatching, sleep } from "@revoada/utils";
import { changedRef, type FaceControllerContext, WorkQueue } from "@revoada/workload/controller";
import {
  isCountedOnly,
  quotaResource,
  quotaStatus,
  type ResourceQuota,
  storedFault,
  usableObject,
  withLaterCharges,
} from "@revoada/workload/internal/controller";
import { valueOf } from "@revoada/workload/internal/objects";
import { type KubernetesObject, objectOf } from "@revoada/workload/objects";
import { equal, textAt } from "../api/object.ts";
import { checkSubdomainName } from "../api/names.ts";
import { builtinKinds } from "../kinds/builtin.ts";
import { qualifiedPlural } from "../kinds/kind.ts";
import type { ReviewedWrites } from "./reviewed-writes.ts";

const quotaSelector = { group: "", kind: "ResourceQuota" };
/** The pause after recounting a namespace, which coalesces bursts of changes. */
const pauseMs = 100;
const maxAttempts = 64;

async function selectorOf(
  { objects, signal }: FaceControllerContext,
  resource: string,
): Promise<ResourceSelector | undefined> {
  const builtin = builtinKinds.find((kind) => qualifiedPlural(kind) === resource);
  if (builtin !== undefined) return { group: builtin.storageGroup, kind: builtin.kind };
  if (checkSubdomainName(resource, false).length > 0) return undefined;
  const definition = await objects.get(
    { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition", name: resource },
    { signal },
  );
  return (
    definition && {
      group: textAt(definition.value, "spec", "group"),
      kind: textAt(definition.value, "spec", "names", "kind"),
    }
  );
}

/** Recounts the quotas of a namespace at one revision. Resolves with whether the namespace has quotas. */
async function recount(context: FaceControllerContext, reviewed: ReviewedWrites, namespace: string): Promise<boolean> {
  const { objects, signal } = context;
  const { items, revision } = await objects.list({ ...quotaSelector, namespace }, { signal });
  const counted = new Map<string, readonly KubernetesObject[] | number>();
  const isValid = (one: CatalogObject): boolean => storedFault(one) === undefined;
  for (const item of items.filter(isValid)) {
    const quota = usableObject<ResourceQuota>(item);
    for (const resource of Object.keys(quota.spec?.hard ?? {}).map(quotaResource)) {
      const selector = counted.has(resource) ? undefined : await selectorOf(context, resource);
      if (selector === undefined) continue;
      const isCount = isCountedOnly(resource);
      const page = await objects.list({ ...selector, namespace }, { revision, signal, ...(isCount && { limit: 1 }) });
      counted.set(
        resource,
        isCount
          ? page.items.length + (page.remaining ?? 0)
          : page.items.filter(isValid).map((one) => usableObject(one)),
      );
    }
    const status = quotaStatus(quota, counted);
    if (!equal(status, quota.status)) await storeCount(context, reviewed, item, status);
  }
  return items.length > 0;
}

/** A busy namespace is charged during every count, so dropping the count on a conflict would never release usage. Any other change triggers a new count. */
async function storeCount(
  { objects, signal }: FaceControllerContext,
  reviewed: ReviewedWrites,
  counted: CatalogObject,
  status: NonNullable<ResourceQuota["status"]>,
): Promise<void> {
  const { ref } = counted;
  let latest: CatalogObject | undefined = counted;
  for (let attempt = 0; latest !== undefined && attempt < maxAttempts; attempt += 1) {
    const next = withLaterCharges(status, objectOf(counted), objectOf(latest));
    if (next === undefined) return;
    const admitted = await reviewed.admit({
      account: "resourcequota-controller",
      resource: ["resourcequotas", "status"],
      stored: latest,
      next,
    });
    // The work queue logs it, and counts again later.
    if (typeof admitted === "string") throw new Error(admitted);
    const writes = [{ type: "put", ref, value: valueOf(admitted) }] as const;
    if ((await objects.write({ expect: [latest], writes }, { signal })).succeeded) return;
    latest = await objects.get(ref, { signal });
  }
}

/** Keeps `status.used` of ResourceQuotas equal to the objects that exist. */
export function trackQuotaUsage(context: FaceControllerContext, reviewed: ReviewedWrites): void {
  const { objects, signal } = context;
  const limited = new Set<string>();
  const queue = new WorkQueue(context, async (namespace) => {
    limited.add(namespace);
    if (!(await recount(context, reviewed, namespace))) limited.delete(namespace);
    await sleep(pauseMs, context);
  });
  const affectsQuota = ({ kind, namespace = "" }: ResourceRef): boolean =>
    kind === quotaSelector.kind || (limited.has(namespace) && kind !== "Event" && kind !== "Lease");
  const ignores = ({ ref }: CatalogObject): boolean => !affectsQuota(ref);
  void keepWatching("failed to watch quota usage", context, async () => {
    const { items, revision } = await objects.list(quotaSelector, { signal });
    for (const { ref } of items) queue.add(ref.namespace ?? "");
    const options = { fromRevision: (revision + 1) as Revision, signal, previous: false };
    // Without a quota, no other change needs to reach this thread.
    for await (const batch of items.length === 0 ? objects.watch(quotaSelector, options) : []) {
      if (batch.type !== "changes") continue;
      options.fromRevision = batch.revision;
      break;
    }
    for await (const batch of objects.watch({}, { ...options, ignores })) {
      if (batch.type !== "changes") continue;
      for (const ref of batch.changes.map(changedRef)) if (affectsQuota(ref)) queue.add(ref.namespace ?? "");
    }
  });
}
