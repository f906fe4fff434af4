/** The part of a restore that concerns the paths of machines. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { formatBytes } from "@revoada/utils";
import { usableObject } from "@revoada/workload/internal/controller";
import { mirrorAnnotation, refOf, valueOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { listAppData } from "../app-data.ts";
import { requireReplace } from "../consent.ts";
import { normalName, onNode, quoted } from "../core/data-names.ts";
import { restartedPod } from "../core/ending-pods.ts";
import { nameOf, someOf } from "../core/kinds.ts";
import { isUnsound, type PathEntry, reportOf, totalBytes, volumePart, withoutVolumes } from "../core/manifest.ts";
import { holdsPath, namedPath, planPathRestore } from "../core/paths/restore-plan.ts";
import { untilExpiry } from "../core/replaced.ts";
import type { BackupReport, RestoreOrder } from "../core/types.ts";
import { BackupError } from "../errors.ts";
import type { Job } from "../job.ts";
import type { Lock } from "../lock.ts";
import { listObjects, listVolumes } from "../objects.ts";
import { openBackup, type OpenedBackup } from "../opened-backup.ts";
import { ProjectLeases, type TakeLock } from "../project-leases.ts";
import { chooseNodes } from "../placement.ts";
import { noteReplaced } from "../replaced/store.ts";
import { sweep, sweptOnFailure } from "../staging.ts";
import { readBackupState } from "../store.ts";
import type { PathOrder, PathTarget } from "./import.ts";

const refusal = (message: string): Error => new BackupError("BACKUP_REFUSED", message);
const placeOf = ({ node, path }: PathEntry): string => `${path} on ${node}`;

export class PathRestore {
  /** For the report, with the nodes that get them. */
  readonly entries: readonly PathEntry[];
  /** Grows as the restore goes on. */
  readonly notes: string[];
  readonly #job: Job;
  readonly #backup: OpenedBackup;
  readonly #order: RestoreOrder;
  /** Those that have yet to be swapped. */
  readonly #pending: PathOrder[] = [];
  /** The pods that have the former files, by their uids. */
  readonly #holders = new Map<string | undefined, Pod>();

  private constructor(job: Job, backup: OpenedBackup, order: RestoreOrder, plan: ReturnType<typeof planPathRestore>) {
    this.#job = job;
    this.#backup = backup;
    this.#order = order;
    this.entries = plan.entries;
    this.notes = [...plan.notes];
  }

  /** Changes nothing. Rejects with `BACKUP_REFUSED` if a path cannot come back, or has files and the order does not replace. */
  static async plan(
    job: Job,
    backup: OpenedBackup,
    order: RestoreOrder,
    nodes: ReadonlyMap<string, string>,
  ): Promise<PathRestore> {
    const { claim, namespace, skip } = order;
    const { id } = backup.summary;
    const { paths = [] } = withoutVolumes(backup.manifest, skip);
    const own = paths.filter(({ namespaces }) => namespace === undefined || namespaces.includes(namespace));
    const wanted = claim === undefined ? own : [namedPath(backup.manifest, id, claim)];
    if (wanted.length === 0) return new PathRestore(job, backup, order, { entries: [], notes: [] });
    const state = await readBackupState(job.host.catalog);
    const { paths: present, volumes } = await listAppData(job.host, state);
    const view = { id, nodes, present, volumes };
    const restore = new PathRestore(job, backup, order, planPathRestore(wanted, order, view));
    await restore.#check([job.restic.location, state.settings?.location ?? ""]);
    return restore;
  }

  /** Unpacks each path beside its present files. `sweep` deletes that. */
  async stage(): Promise<void> {
    for (const order of this.#pending) {
      const input = this.#backup.read(volumePart(order.entry));
      await this.#on(order.entry, (node) => this.#job.ask(node, "stage-path", order, { input }));
    }
  }

  /** Gives each path its restored files. Call it right before the commit. A second call does nothing. */
  async swap(lock: Lock, leases: ProjectLeases): Promise<void> {
    if (this.#pending.length === 0) return;
    const job = this.#job;
    const mayReplace = this.#order.replace === true;
    await lock.confirm();
    await leases.conditions();
    leases.finishRegardless();
    for (const order of [...this.#pending]) {
      const { entry } = order;
      // A cancellation would leave only some of them restored.
      const call = { signal: lock.signal };
      const former = await this.#on(entry, (node) => job.ask(node, "swap-path", { ...order, mayReplace }, call));
      this.#pending.shift();
      if (former === undefined) continue;
      const { node = "", path } = entry;
      await noteReplaced(job.host, [{ name: `${node}:${path}`, uid: `${node}:${path}`, node, place: former }]);
      this.notes.push(`the former files of ${placeOf(entry)} stay ${untilExpiry}, in ${former}`);
    }
    for (const pod of await this.#podsOn(this.entries)) this.#holders.set(pod.metadata.uid, pod);
  }

  /** Ends the pods that the commit has left with the former files. */
  async restartHolders({ fence }: Lock): Promise<void> {
    const { objects, clock } = this.#job.host;
    for (const [uid, pod] of this.#holders) {
      if (pod.metadata.annotations?.[mirrorAnnotation] !== undefined) {
        this.notes.push(`warning: the static pod ${nameOf(pod)} has the former files until it restarts`);
        continue;
      }
      const change: Parameters<typeof updateObject>[2] = (stored) => {
        const now = stored && usableObject<Pod>(stored);
        if (now === undefined || now.metadata.uid !== uid || now.metadata.deletionTimestamp) return "keep";
        const next = restartedPod(now, clock.wallMs());
        return next === undefined ? "delete" : valueOf(next);
      };
      await updateObject(objects, refOf(pod), change, { fence });
    }
  }

  async #podsOn(entries: readonly PathEntry[]): Promise<readonly Pod[]> {
    const held = entries.filter(({ copy }) => copy !== undefined);
    const volumes = await listVolumes(this.#job.host);
    const pods = await listObjects<Pod>(this.#job.host, "Pod");
    return pods.filter((pod) => held.some((one) => holdsPath(pod, one, volumes)));
  }

  async #check(repositories: readonly string[]): Promise<void> {
    const { namespace, claim, dryRun } = this.#order;
    const filled: string[] = [];
    const neededBytes = new Map<string, number>();
    for (const entry of this.entries.filter(({ copy }) => copy !== undefined)) {
      const order = { entry, repositories, id: this.#job.host.random.bytes(8).toHex() };
      const target = await this.#on(entry, async (node) => {
        const found = await this.#job.ask(node, "examine-path", order);
        const disk = `${node} ${found.device}`;
        neededBytes.set(disk, (neededBytes.get(disk) ?? 0) + (entry.copy?.bytes ?? 0));
        await this.#requireFit(entry, found, neededBytes.get(disk) ?? 0);
        return found;
      });
      this.#pending.push(order);
      if (target.hasFiles) filled.push(placeOf(entry));
    }
    const rest =
      claim !== undefined ? "" : `, besides ${namespace === undefined ? "all resources" : `namespace ${namespace}`}`;
    this.notes.push(...requireReplace(this.#order, filled.length > 0, `the files of ${filled.join(", ")}${rest}`));
    if (dryRun === true) this.notes.push(...filled.map((place) => `the present files of ${place} are set aside`));
    if (namespace === undefined && claim === undefined) return;
    const others = (await this.#podsOn(this.entries)).filter(({ metadata }) => metadata.namespace !== namespace);
    if (others.length > 0) this.notes.push(`these pods restart on the restored files: ${someOf(others.map(nameOf))}`);
  }

  async #requireFit(entry: PathEntry, { spareBytes, isMountPoint }: PathTarget, neededBytes: number): Promise<void> {
    if (isUnsound(entry) && this.#order.allowUnsound !== true)
      throw refusal(
        "it changed during its copy, so only files at rest are sound. If that will do, give --allow-unsound",
      );
    if (neededBytes > spareBytes)
      throw refusal(
        `its disk has room for ${formatBytes(Math.max(0, spareBytes))}, and needs ${formatBytes(neededBytes)} beside the present files`,
      );
    const [pod] = isMountPoint ? await this.#podsOn([entry]) : [];
    if (pod !== undefined) throw refusal(`it is a mount point, and the pod ${nameOf(pod)} uses it. Stop that first`);
  }

  /** Names the path, and the way around it, in an error. */
  async #on<Result>(entry: PathEntry, work: (node: string) => Promise<Result>): Promise<Result> {
    const { node = "" } = entry;
    try {
      return await work(node);
    } catch (error) {
      if (!isFabricError(error) || this.#job.signal.aborted) throw error;
      const name = quoted(entry.name);
      const rest = this.#order.claim === undefined ? `--skip ${name} restores the rest, and ` : "";
      const message = `path ${placeOf(entry)}: ${error.message}; ${rest}revoada backup fetch --path ${name} copies its files elsewhere`;
      throw new FabricError(error.code, message, { retryable: error.retryable, cause: error });
    }
  }
}

/** Replaces the files of the one path that `order.claim` names, and restarts the pods that have it. */
export async function restorePath(job: Job, given: RestoreOrder, takeLock: TakeLock): Promise<BackupReport> {
  const { host } = job;
  const claim = normalName(given.claim ?? "");
  const order = { ...given, claim };
  if (order.skip?.length || order.allowMissingImages || (order.sizes ?? order.classes) !== undefined)
    throw refusal("--skip, --size, --class and --allow-missing-images do not apply to the restore of a path");
  const backup = await openBackup(job, order.id, host.clusterId, (name) => name === onNode(claim, name.split(":")[0]));
  const { summary, manifest } = backup;
  const { node = "" } = namedPath(manifest, summary.id, claim);
  const nodes = await chooseNodes(host, manifest, order);
  // Its pods do not follow it.
  if (nodes.get(node) !== node && order.nodes?.[node] === undefined)
    throw refusal(`node ${node} is down or gone. To put ${claim} on another, give --node ${node}=NODE`);
  const paths = await PathRestore.plan(job, backup, order, nodes);
  const writers = [...new Set(paths.entries.flatMap(({ namespaces }) => namespaces))];
  await using leases = await ProjectLeases.open(job, order, false, writers);
  if (order.dryRun !== true) {
    const lock = await leases.take(takeLock);
    await sweep(job, lock);
    await sweptOnFailure(job, lock, async () => {
      await paths.stage();
      await paths.swap(lock, leases);
    });
    await paths.restartHolders(lock);
    host.logger.info("restored a path", { id: summary.id, path: claim });
    await sweep(job, lock);
  }
  const only = { ...manifest, paths: paths.entries, volumes: [], blobs: [], lostBlobs: [], omitted: [] };
  const bytes = totalBytes(paths.entries.map(volumePart));
  return reportOf({ ...summary, bytes }, only, [...leases.warnings, ...backup.notes, ...paths.notes]);
}
