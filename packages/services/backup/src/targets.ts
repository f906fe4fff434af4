/** Decides how each volume of a restore is prepared, and checks that all fit. Changes nothing. */
import type { PoolRoom } from "@revoada/pod-host/internal/keys";
import { clusterAllows, ignore } from "@revoada/utils";
import { isAdjustable } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { isUnsound, type VolumeEntry } from "./core/manifest.ts";
import { type Need, type NodeRoom, overfullNotes, poolBytesOf, whyNoRoom } from "./core/room.ts";
import { expectsCopy, type Storage, storageNotes, storagesFor, type StorageView } from "./core/storage.ts";
import type { RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import { leftOutNotes } from "./left-out.ts";
import { listObjects, listVolumes } from "./objects.ts";

export type Storages = ReadonlyMap<string, Storage>;

export interface Targets {
  /** By the names of the volumes that get new data. */
  readonly storages: Storages;
  /** The standby volumes whose pools are made before the commit, with the bytes of their data. The others are filled from a directory after it. */
  readonly pooled: ReadonlyMap<string, number>;
  readonly notes: readonly string[];
}

/** The kinds that decide on a volume's size and class. */
export const storageKinds: readonly string[] = [
  "PersistentVolume",
  "PersistentVolumeClaim",
  "storage.k8s.io/StorageClass",
];

export const mustWait = (volume: VolumeEntry, order: Pick<RestoreOrder, "allowUnsound">): boolean =>
  isUnsound(volume) && order.allowUnsound !== true;

export function listClasses(host: BackupHost): Promise<readonly KubernetesObject[]> {
  return listObjects(host, "StorageClass", "storage.k8s.io");
}

/** For the volumes that have a copy, and the claims that start empty because backups leave them out. */
export async function chooseStorages(
  host: BackupHost,
  volumes: readonly VolumeEntry[],
  view: Omit<StorageView, "present">,
  order: Pick<RestoreOrder, "sizes" | "classes">,
): Promise<Storages> {
  const existing = await listVolumes(host);
  const startsEmpty = ({ name, volume, excluded, isProvisioned, node }: VolumeEntry): boolean => {
    const isKept = existing.some((one) => one.name === name || one.volume === volume);
    return excluded !== undefined && isProvisioned === true && node !== undefined && name !== volume && !isKept;
  };
  const present = [
    ...(await listObjects(host, "PersistentVolume")),
    ...(await listObjects(host, "PersistentVolumeClaim")),
    ...(await listClasses(host)),
  ];
  return storagesFor(
    volumes.filter((one) => one.copy !== undefined || startsEmpty(one)),
    { ...view, present },
    order,
  );
}

/** Asks the nodes that get a pool for their room, and the other live ones for that of a standby copy. */
async function askPoolRooms(job: Job, needed: ReadonlySet<string>): Promise<Map<string, PoolRoom>> {
  const ask = async (node: string): Promise<[string, PoolRoom][]> => [
    [node, await job.ask(node, "pool-room", undefined)],
  ];
  const live = job.host.nodes.list().flatMap(({ name, isAlive }) => (isAlive ? name : []));
  const answers = [...new Set([...live, ...needed])].map((node) =>
    needed.has(node) ? ask(node) : ask(node).catch(ignore("it gets no volume", [])),
  );
  return new Map((await Promise.all(answers)).flat());
}

/** Only a dry run needs them: a restore says how it went. */
function standbyNotes(
  rooms: readonly NodeRoom[],
  all: ReadonlyMap<string, PoolRoom>,
  storages: Storages,
  nodeCount: number,
): readonly string[] {
  const spare = new Map([...all].map(([node, room]) => [node, room.spareBytes]));
  for (const { node, needs } of rooms) spare.set(node, (spare.get(node) ?? 0) - poolBytesOf(needs));
  return rooms.flatMap(({ node, needs }) =>
    needs.flatMap(({ name, pool }) => {
      if (pool === undefined || !expectsCopy(storages.get(name) ?? {}, nodeCount)) return [];
      const found = [...spare].find(([other, bytes]) => other !== node && bytes > pool.diskBytes);
      if (found === undefined) return `warning: ${name} would have no standby copy: no other node has room for one`;
      spare.set(found[0], found[1] - pool.diskBytes);
      return [];
    }),
  );
}

/** Rejects with `BACKUP_REFUSED` unless each node answers and has room for its volumes beside the present data. */
export async function planTargets(
  job: Job,
  volumes: readonly VolumeEntry[],
  storages: Storages,
  order: Pick<RestoreOrder, "allowUnsound" | "dryRun">,
): Promise<Targets> {
  const filled = volumes.flatMap((volume) => {
    const storage = storages.get(volume.name);
    return storage === undefined ? [] : { volume, storage, node: volume.node ?? "" };
  });
  const standby = filled.filter(({ storage }) => storage.parameters !== undefined);
  const elastic = standby.find(
    ({ storage: { parameters } }) => isAdjustable(parameters) || parameters?.["copies"] === "auto",
  );
  if (elastic !== undefined && !clusterAllows(job.host.nodes, "elasticVolumes"))
    throw new BackupError(
      "BACKUP_REFUSED",
      `the class of ${elastic.volume.name} needs the cluster's upgrade to finish: see revoada status`,
    );
  const pools = standby.length === 0 ? undefined : await job.host.volumes?.pools?.();
  const poolRooms =
    standby.length === 0 ? new Map<string, never>() : await askPoolRooms(job, new Set(standby.map(({ node }) => node)));
  const canPrepare = pools !== undefined;
  const prepared = standby.filter(({ volume }) => canPrepare && !mustWait(volume, order));
  const pooled = new Map(prepared.map(({ volume: { name, copy } }) => [name, copy?.bytes ?? 0]));
  const rooms: NodeRoom[] = [];
  for (const [node, own] of Map.groupBy(filled, (one) => one.node)) {
    const needs = own.map(({ volume: { name, copy }, storage: { parameters, sizeBytes, isSizeGiven } }): Need => {
      const fileBytes = copy?.bytes ?? 0;
      const diskBytes = pools?.bytesFor(fileBytes) ?? fileBytes;
      const pool = parameters && { diskBytes, limitBytes: sizeBytes, isLimitGiven: isSizeGiven };
      return { name, fileBytes, pool, isStaged: !pooled.has(name) };
    });
    const freeBytes = await job.ask(node, "room", undefined);
    rooms.push({ node, needs, freeBytes, pools: poolRooms.get(node) });
  }
  const fault = whyNoRoom(rooms);
  if (fault !== undefined) throw new BackupError("BACKUP_REFUSED", fault);
  const kept = await Promise.all(filled.map(({ volume }) => leftOutNotes(job, volume, pooled.has(volume.name))));
  const notes = [
    ...storageNotes(storages),
    ...kept.flat(),
    ...overfullNotes(rooms.flatMap(({ needs }) => needs)),
    ...(standby.length === 0 || canPrepare
      ? []
      : [
          `warning: node ${job.host.nodeName} runs no standby volumes, so the new pools are made and copied only after the pods have stopped`,
        ]),
    ...(order.dryRun === true && pools !== undefined
      ? standbyNotes(rooms, poolRooms, storages, job.host.nodes.list().length)
      : []),
  ];
  return { storages, pooled, notes };
}
