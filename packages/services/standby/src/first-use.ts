/** Notices that a cluster has begun to use standby volumes. Until then none of their code is loaded. */
import { type CatalogObject, type Revision, type ServiceHost } from "@revoada/fabric";
import { untilRoles } from "@revoada/service-kit/internal";
import { fieldOf, isDefect, keepWatching } from "@revoada/utils";
import { convertToAnnotation, standbyKind, standbyProvisioner } from "@revoada/workload/internal/objects";

const selectors = [
  standbyKind,
  { group: "storage.k8s.io", kind: "StorageClass" },
  { group: "", kind: "PersistentVolume" },
  { group: "", kind: "PersistentVolumeClaim" },
];
/** The watch has no use for progress, which would wake every replica after every write. */
const progressMs = 3_600_000;

function showsUse(stored: CatalogObject): boolean {
  const { kind } = stored.ref;
  try {
    if (kind === "StorageClass") return stored.value["provisioner"] === standbyProvisioner;
    // A request deserves its answer also if its class does not exist.
    if (kind === "PersistentVolumeClaim")
      return fieldOf(fieldOf(stored.value["metadata"], "annotations"), convertToAnnotation) !== undefined;
    if (kind !== "PersistentVolume") return kind === standbyKind.kind;
    if (stored.mayHaveField?.("flexVolume") === false) return false;
    return fieldOf(fieldOf(stored.value["spec"], "flexVolume"), "driver") === standbyProvisioner;
  } catch (error) {
    // An object that cannot be decoded is reported by the controllers.
    if (isDefect(error)) throw error;
    return false;
  }
}

async function findsUse({ objects }: ServiceHost, signal: AbortSignal): Promise<boolean> {
  const pages = await Promise.all(selectors.map((selector) => objects.list(selector, { signal, count: false })));
  if (pages.some(({ items }) => items.some(showsUse))) return true;
  const fromRevision = (Math.min(...pages.map(({ revision }) => revision)) + 1) as Revision;
  for await (const batch of objects.watch({}, { fromRevision, signal, within: selectors, progressMs, previous: false }))
    if (batch.type === "changes" && batch.changes.some((one) => one.type === "put" && showsUse(one.object)))
      return true;
  return false;
}

/** Resolves at the first use, or when the signal aborts. Only a node with a replica looks: the leader asks the others when it needs them. */
export async function untilFirstUse(host: ServiceHost): Promise<void> {
  const { nodes, node, clock, logger } = host;
  const found = new AbortController();
  const signal = AbortSignal.any([host.signal, found.signal]);
  await keepWatching("failed to watch for standby volumes", { clock, logger, signal }, async () => {
    await untilRoles(host, () => (nodes.formation().nodes.get(node.id)?.replica ?? "none") !== "none");
    if (await findsUse(host, signal)) found.abort();
  });
}
