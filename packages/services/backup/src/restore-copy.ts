/** Restores a namespace under another name. To the rest of the restore, the copy looks like a namespace that was saved under that name. */
import { InvalidValueError } from "@revoada/fabric";
import { privateKey, updateObject } from "@revoada/fabric/objects";
import { sleepOrThrow } from "@revoada/utils";
import { uuidOf } from "@revoada/workload/internal/controller";
import {
  copyLabel,
  isProjectLease,
  type Namespace,
  type Node,
  policyModeKey,
  timestamp,
  valueOf,
  workloadKeys,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { type Copy, copyOf } from "./core/copy/copy.ts";
import { pinNote } from "./core/images.ts";
import { volumePart, withoutVolumes } from "./core/manifest.ts";
import type { BackupReport } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { listObjects } from "./objects.ts";
import { openPoint } from "./opened-point.ts";
import type { TakeLock } from "./project-leases.ts";
import { type NamespaceOrder, type OpenedNamespace, openNamespace, restoreOpened } from "./restore-namespace.ts";

const deletionMs = 180_000;
const pollMs = 200;
/** On a Node that takes part in the built-in pod network, which enforces NetworkPolicies. */
const podNetworkAnnotation = "revoada.dev/pod-network";

type CopyOrder = NamespaceOrder & { readonly as: string };

const refusal = (message: string): Error => new BackupError("BACKUP_REFUSED", message);
const namespaceRef = (name: string) => ({ kind: "Namespace", name });

function checkOrder({ as, namespace, sizes, classes }: CopyOrder): void {
  if (Object.keys({ ...sizes, ...classes }).length > 0)
    throw refusal("the volumes of a copy are local directories, so --size and --class do not apply");
  if (!/^[a-z\d]([-a-z\d]{0,61}[a-z\d])?$/.test(as))
    throw new InvalidValueError("as", as, "a name of up to 63 lower-case letters, digits and hyphens");
  if (as === namespace) throw refusal(`a copy needs another name than ${namespace}`);
  if (as === "default" || as.startsWith("kube-")) throw refusal(`the namespace ${as} belongs to the cluster`);
}

async function requirePolicies(host: BackupHost): Promise<void> {
  const need = "only a NetworkPolicy keeps a copy from the live app and the world";
  const mode = await host.catalog.get(privateKey(workloadKeys, policyModeKey));
  if (mode === undefined || Buffer.from(mode.value).toString() !== "enforced")
    throw refusal(`${need}, and they are paused. Run: revoada network-policy enforce`);
  const open = (await listObjects<Node>(host, "Node")).find(
    ({ metadata, status }) =>
      status?.runtimeHandlers?.some(({ name }) => name === "cri") && !metadata.annotations?.[podNetworkAnnotation],
  );
  if (open !== undefined)
    throw refusal(`${need}, and node ${open.metadata.name} enforces none, because it lacks the built-in pod network`);
}

/** Rejects if the name belongs to anything else. */
async function earlierCopy({ objects }: BackupHost, name: string): Promise<Namespace | undefined> {
  const stored = await objects.get(namespaceRef(name));
  const namespace = stored && objectOf<Namespace>(stored);
  if (namespace?.metadata.labels?.[copyLabel] !== undefined) return namespace;
  // Objects can be stored without their namespace. A restore whose node has died leaves its lease.
  const { items } = await objects.list({ namespace: name }, { limit: 2, count: false });
  if (stored === undefined && items.every((one) => isProjectLease(objectOf(one)))) return undefined;
  throw refusal(`the namespace ${name} exists, and is no copy. Choose another name`);
}

/** As `kubectl delete namespace` does. Restoring over it would keep its former data on the disks. */
async function deleteCopy(job: Job, name: string, { fence }: Lock): Promise<void> {
  const { host, signal } = job;
  const { objects, clock } = host;
  job.begin("deleting the earlier copy");
  const terminating = (namespace: Namespace): Namespace => ({
    ...namespace,
    metadata: { deletionTimestamp: timestamp(clock.wallMs()), ...namespace.metadata },
    status: { ...namespace.status, phase: "Terminating" },
  });
  await updateObject(
    objects,
    namespaceRef(name),
    (stored) => {
      const now = stored && objectOf<Namespace>(stored);
      return now?.metadata.labels?.[copyLabel] === undefined ? "keep" : valueOf(terminating(now));
    },
    { fence },
  );
  const deadlineMs = clock.monotonicMs() + deletionMs;
  while ((await earlierCopy(host, name)) !== undefined) {
    if (clock.monotonicMs() > deadlineMs)
      throw new BackupError("BACKUP_BUSY", `the earlier copy is still there; see: kubectl describe namespace ${name}`);
    await sleepOrThrow(pollMs, { clock, signal });
  }
}

function asCopy(
  { random, clock }: BackupHost,
  { backup, saved }: OpenedNamespace,
  { namespace: from, as: to, skip }: CopyOrder,
): { readonly copy: Copy; readonly opened: OpenedNamespace } {
  const inside = backup.manifest.volumes.filter(({ name }) => name.startsWith(`${from}/`));
  const { volumes } = withoutVolumes({ ...backup.manifest, volumes: inside }, skip);
  const copy = copyOf(saved.objects, volumes, {
    from,
    to,
    wallMs: clock.wallMs(),
    newUid: () => uuidOf(random.bytes(16)),
  });
  const savedParts = new Map(
    copy.volumes.map((one) => [volumePart(one).file, volumePart({ ...one, name: from + one.name.slice(to.length) })]),
  );
  const opened: OpenedNamespace = {
    backup: {
      ...backup,
      // The paths of machines belong to the live app.
      manifest: { ...backup.manifest, volumes: copy.volumes, paths: [] },
      read: (part) => backup.read(savedParts.get(part.file) ?? part),
    },
    saved: { ...saved, objects: copy.objects, entries: new Map() },
  };
  return { copy, opened };
}

/** An order may name the claims of the copy as the backup does. */
function renamed(choices: CopyOrder["sizes"], { namespace: from, as: to }: CopyOrder): CopyOrder["sizes"] {
  const rename = (claim: string): string => (claim.startsWith(`${from}/`) ? to + claim.slice(from.length) : claim);
  return choices && Object.fromEntries(Object.entries(choices).map(([claim, value]) => [rename(claim), value]));
}

function commandsFor({ forwards, isProject }: Copy, name: string): NonNullable<BackupReport["copy"]> {
  const list = isProject ? `revoada compose -p ${name} ps` : `kubectl -n ${name} get pods`;
  const remove = isProject ? `revoada compose -p ${name} down --volumes` : `kubectl delete namespace ${name}`;
  return { namespace: name, look: [list, ...forwards], remove };
}

export async function restoreCopy(job: Job, order: CopyOrder, takeLock: TakeLock): Promise<BackupReport> {
  const { host } = job;
  const { as: name, namespace, historyOf, dryRun = false, replace = false } = order;
  checkOrder(order);
  const earlier = await earlierCopy(host, name);
  const hasEarlier = earlier !== undefined;
  if (hasEarlier && earlier.metadata.deletionTimestamp === undefined && !replace && !dryRun)
    throw refusal(`${name} is an earlier copy. To delete it first, add --replace`);
  await requirePolicies(host);
  const source = historyOf === undefined ? openNamespace(job, order) : openPoint(job, namespace, historyOf, order.id);
  const { copy, opened } = asCopy(host, await source, order);
  const lock = hasEarlier && !dryRun ? await takeLock() : undefined;
  if (lock !== undefined) await deleteCopy(job, name, lock);
  // Without consent, it replaces nothing that has taken the name meanwhile.
  const choices = { sizes: renamed(order.sizes, order), classes: renamed(order.classes, order) };
  const own = { ...order, ...choices, namespace: name, as: undefined, skip: undefined, replace: false };
  const report = await restoreOpened(job, own, opened, async () => lock ?? takeLock());
  // The notes of a dry run would be about a restore over the earlier copy.
  const notes =
    hasEarlier && dryRun ? [`the earlier copy ${name} is deleted first, which needs --replace`] : report.notes;
  // A copy refuses `up`, so the advice on how to update does not apply.
  const ownNotes = notes.filter((note) => note !== pinNote);
  return { ...report, notes: [...copy.notes, ...ownNotes], copy: commandsFor(copy, name) };
}
