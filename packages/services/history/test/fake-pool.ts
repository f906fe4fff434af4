import { type Clock, FabricError, type ObjectCatalog, type ObjectWrite } from "@revoada/fabric";
import type { RollbackOrder, VolumeHistories, VolumeRecord } from "@revoada/standby/internal";
import { sleep, toPlain } from "@revoada/utils";
import { type HistoryPoint, standbyKind } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { namespace, own } from "./project.ts";

/** The claim `data` with its volume: a standby volume with this id, or else a local one. */
export function claim(id?: string): readonly KubernetesObject[] {
  const object = own("v1", "PersistentVolumeClaim", "data", { spec: { volumeName: "pv" } });
  const source = id
    ? { flexVolume: { driver: "revoada.dev/standby", options: { id, copies: "0" } } }
    : { local: { path: "/data" } };
  const spec = { claimRef: { namespace, name: "data", uid: "claim" }, ...source };
  const volume = { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "pv" }, spec };
  return [{ ...object, metadata: { ...object.metadata, uid: "claim" } }, volume];
}

/** The record of a standby volume, and what `@revoada/standby` does to it. */
export class FakePool {
  id = "pool";
  /** Called before a commit. */
  beforeCommit: (() => Promise<void> | void) | undefined;
  readonly #world: { readonly objects: ObjectCatalog; readonly clock: Clock };

  constructor(world: { readonly objects: ObjectCatalog; readonly clock: Clock }) {
    this.#world = world;
  }

  async create(id = this.id): Promise<void> {
    this.id = id;
    const flags = { isStopping: false, isSearching: false, isLossAccepted: false, isDeleted: false };
    const settings = { copies: 1, intervalMs: 10_000, maxLossMs: 0 };
    const lists = { standbys: [], forks: [], retired: [], problems: [] };
    const place = { claim: { namespace, name: "data" }, sizeBytes: 1, primary: "attic", term: 1, since: 1 };
    await this.#world.objects.write({ writes: [this.#put({ id, settings, ...place, ...flags, ...lists })] });
  }

  /** Records a point whose snapshot was taken at `atMs`. */
  async add(why: Pick<HistoryPoint, "reason">, atMs?: number, objects = this.#world.objects): Promise<HistoryPoint> {
    const record = await this.#read();
    const point = this.#next(record, why, atMs);
    await objects.write({ writes: [this.#put({ ...record, history: [...(record.history ?? []), point] })] });
    return point;
  }

  async drop(number: number): Promise<void> {
    const record = await this.#read();
    const history = record.history?.filter((one) => one.number !== number);
    await this.#world.objects.write({ writes: [this.#put({ ...record, history })] });
  }

  /** `objects` are those of the leader that calls. */
  histories(objects: ObjectCatalog): Partial<VolumeHistories> {
    return {
      list: async () => ({ points: [] }),
      checkRollback: async () => undefined,
      take: (_claim, why) => this.add(why, undefined, objects),
      rollBack: (_claim, order) => this.#rollBack(objects, order),
    };
  }

  async #rollBack(objects: ObjectCatalog, { id, to, beforeStop, alongside }: RollbackOrder): Promise<HistoryPoint> {
    await beforeStop?.();
    for (let attempt = 0; attempt < 20; attempt += 1) {
      const record = await this.#read();
      const undo = this.#next(record, { reason: "rollback" });
      const { expect = [], writes = [] } = (await alongside?.(undo)) ?? {};
      await this.beforeCommit?.();
      const lastRollback = { id, atMs: undo.atMs, to, undo: undo.number, since: 1, snapshot: undo.snapshot };
      const next = this.#put({ ...record, history: [...(record.history ?? []), undo], lastRollback });
      const { succeeded } = await objects.write({ expect, writes: [next, ...writes] });
      if (succeeded) return undo;
      await sleep(200, this.#world);
    }
    throw new FabricError("VOLUME_BUSY", "the app keeps changing", { retryable: true });
  }

  #next({ history = [] }: VolumeRecord, why: Pick<HistoryPoint, "reason">, atMs = this.#world.clock.wallMs()) {
    return { number: (history.at(-1)?.number ?? 0) + 1, atMs, ...why, snapshot: "1-1-00000000" };
  }

  async #read(): Promise<VolumeRecord> {
    return (await this.#world.objects.get({ ...standbyKind, name: this.id }))?.value["spec"] as unknown as VolumeRecord;
  }

  #put(record: VolumeRecord): ObjectWrite {
    const ref = { ...standbyKind, name: record.id };
    return { type: "put", ref, value: { apiVersion: `${ref.group}/v1`, kind: ref.kind, spec: toPlain(record) } };
  }
}
