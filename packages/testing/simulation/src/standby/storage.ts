import { type ObjectCatalog, type ObjectTransaction, silentMetrics, type VolumePlugin } from "@revoada/fabric";
import { type CommandContext, standbyMounter, StandbyNode, type VolumeRecord } from "@revoada/standby/internal/testing";
import { fieldOf, sleep } from "@revoada/utils";
import {
  failoversOf,
  lostWritesAnnotation,
  parseStandbySettings,
  type PersistentVolume,
  standbyParametersOf,
  sessionTtlMs,
  standbyKind,
  volumeHoldKind,
} from "@revoada/workload/internal/objects";
import type { DaemonParts, DaemonVolumes } from "../workloads/machine.ts";
import type { WorkloadWorld } from "../workloads/world.ts";
import { type Content, History } from "./history.ts";
import { Links } from "./links.ts";
import { type Disk, memoryPools, type StoredPool } from "./memory-pools.ts";

export const writerPod = "vault-0";
const writeMs = 200;

interface MachineDisk extends Disk {
  readonly uses: Map<string, readonly string[]>;
  /** The path that the writer got last. */
  mounted?: string;
}

/** The disks of all machines, the standby service of each daemon, and a program that keeps writing. */
export class Storage {
  readonly history: History;
  readonly links: Links;
  /** Once the claim is deleted, so is its data. */
  mayDelete = false;
  /** True while an operator accepts the loss of an outage. */
  hasConsent = false;
  /** Gets each record that a controller has committed. */
  onRecord: (record: VolumeRecord) => void = () => undefined;
  readonly #world: WorkloadWorld;
  readonly #disks = new Map<string, MachineDisk>();
  readonly #nodes = new Map<string, Promise<StandbyNode>>();
  readonly #commands = new Map<string, Promise<CommandContext>>();
  readonly #proposed = new Map<string, { readonly undo: Content; readonly to: Content }>();
  /** The ids of rollbacks. */
  readonly #committed = new Set<string>();
  readonly #failovers = new Set<string>();

  constructor(world: WorkloadWorld) {
    this.#world = world;
    this.history = new History(world.monitor);
    this.links = new Links(world.network);
    this.#keepWriting();
  }

  get setAside(): number {
    return this.#poolsOn(this.#disks.keys()).flatMap(({ setAside }) => setAside).length;
  }

  /** True if a machine has this write in any form. */
  has(machine: string, content: Content): boolean {
    return this.#poolsOn([machine]).some((pool) => this.#isIn(pool, content));
  }

  snapshotOn(machine: string, id: string, snapshot: string): Content | undefined {
    const pool = this.#disks.get(machine)?.pools.get(id);
    return pool?.state.snapshots.includes(snapshot) === true ? pool.snapshots.get(snapshot) : undefined;
  }

  /** The service in a machine's latest daemon. */
  nodeOn(machine: string): Promise<StandbyNode> {
    return this.#nodes.get(machine) as Promise<StandbyNode>;
  }

  /** What a command has in a machine's latest daemon. */
  commandOn(machine: string): Promise<CommandContext> {
    return this.#commands.get(machine) as Promise<CommandContext>;
  }

  /** Starts the service in a daemon. */
  start({ name, id, clock, catalog, objects, nodes, logger, random }: DaemonParts): DaemonVolumes {
    const disk: MachineDisk = this.#disks.getOrInsertComputed(name, () => ({
      pools: new Map(),
      users: new Map(),
      uses: new Map(),
    }));
    const node = Promise.withResolvers<StandbyNode>();
    this.#nodes.set(name, node.promise);
    const host = {
      node: { id, name },
      nodes,
      catalog,
      objects: this.#observed(objects),
      transport: this.links.connect({ name, id, host: clock.host, node: node.promise }),
      clock,
      random,
      logger,
      metrics: silentMetrics,
      signal: new AbortController().signal,
    };
    const pools = memoryPools(disk, {
      delay: () => sleep(1 + random.below(random.pick([20, 20, 400])), { clock }),
      onDeleted: (content, pool) => this.#checkDeletion(name, content, pool),
    });
    const seeds = { check: async () => undefined, release: async () => undefined };
    node.resolve(StandbyNode.start(host, { pools, seeds, bytesPerSecond: Infinity, sessionTtlMs: () => sessionTtlMs }));
    // Commands on a history use no other part of a service's host.
    this.#commands.set(
      name,
      node.promise.then(({ peers }) => ({ ...host, peers }) as unknown as CommandContext),
    );
    return {
      volumePlugins: [pluginOf(node.promise, disk)],
      volumeLedger: {
        read: () => disk.uses,
        write: async (uid, names) => void disk.uses.set(uid, names),
        remove: async (uid) => void disk.uses.delete(uid),
      },
    };
  }

  /** Notes the losses that a controller states, also if it never learns that its write has succeeded. */
  #observed(objects: ObjectCatalog): ObjectCatalog {
    const note = ({ writes }: ObjectTransaction): void => {
      for (const write of writes) {
        const annotations = write.type === "put" ? fieldOf(write.value["metadata"], "annotations") : undefined;
        const stated = fieldOf(annotations, lostWritesAnnotation);
        if (stated !== undefined) this.history.state(Number(stated));
        if (write.type === "put" && write.ref.kind === "PersistentVolume")
          this.#noteFailover(write.value as unknown as PersistentVolume);
        if (write.type === "put" && write.ref.kind === standbyKind.kind)
          this.#noteRollback(write.value["spec"] as unknown as VolumeRecord, writes);
      }
    };
    return {
      revision: () => objects.revision(),
      get: (...call) => objects.get(...call),
      list: (...call) => objects.list(...call),
      watch: (...call) => objects.watch(...call),
      write: async (transaction, options) => {
        note(transaction);
        const result = await objects.write(transaction, options);
        for (const write of result.succeeded ? transaction.writes : [])
          if (write.type === "put" && write.ref.kind === standbyKind.kind)
            this.onRecord(write.value["spec"] as unknown as VolumeRecord);
        return result;
      },
    };
  }

  /** The write expects the volume's revision, so it has the `maxLoss` that holds if it is committed. */
  #noteFailover(volume: PersistentVolume): void {
    const failover = failoversOf(volume).at(-1);
    if (failover === undefined || this.#failovers.has(JSON.stringify(failover))) return;
    this.#failovers.add(JSON.stringify(failover));
    this.history.allow(parseStandbySettings(standbyParametersOf(volume)).maxLossMs);
    if (!this.hasConsent) return;
    this.history.consent(this.#world.time.monotonicMs());
    this.#world.monitor.abandon(writerPod, failover.from);
  }

  /** Its caller may never learn of the commit. But a pod gets the volume only after another write of the record, by somebody who has read it. */
  #noteRollback(
    { lastRollback: last, history = [], primary }: VolumeRecord,
    writes: ObjectTransaction["writes"],
  ): void {
    if (last === undefined || this.#committed.has(last.id)) return;
    const key = `${last.id} ${last.since} ${last.undo}`;
    if (writes.some(({ ref }) => ref.kind === volumeHoldKind.kind)) {
      const contentOf = (point: number): Content => {
        const name = history.find(({ number }) => number === point)?.snapshot ?? "";
        return this.#poolsOn([primary]).flatMap(({ snapshots }) => snapshots.get(name) ?? [])[0] ?? -1;
      };
      return void this.#proposed.set(key, { undo: contentOf(last.undo), to: contentOf(last.to) });
    }
    const { undo = -1, to = -1 } = this.#proposed.get(key) ?? {};
    this.#committed.add(last.id);
    this.history.rollBack(undo, to);
  }

  #poolsOn(machines: Iterable<string>): readonly StoredPool[] {
    return [...machines].flatMap((name) => [...(this.#disks.get(name)?.pools.values() ?? [])]);
  }

  #isIn({ contents }: StoredPool, content: Content): boolean {
    return contents.some((one) => this.history.includes(one, content));
  }

  #checkDeletion(machine: string, content: Content, pool: StoredPool): void {
    const others = this.#poolsOn(this.#disks.keys()).filter((other) => other !== pool);
    const isInUndoPoint = this.#proposed.values().some(({ undo }) => this.history.includes(undo, content));
    if (!this.mayDelete && !isInUndoPoint && !others.some((other) => this.#isIn(other, content)))
      this.#world.monitor.fail("set-aside", `${machine} deleted write ${content}, which no other machine has`);
  }

  #keepWriting(): void {
    const world = this.#world;
    for (const [name, { pools, mounted = "" }] of this.#disks) {
      const counts = world.runs(writerPod, name);
      if (!(counts || world.monitor.supersededOn().includes(name)) || world.machine(name).isFrozen) continue;
      const [, id = "", since] = mounted.split("/");
      const live = pools.get(id)?.live;
      const content = live?.get(Number(since));
      if (content === undefined) world.monitor.fail("set-aside", `${name} took ${mounted} from a running program`);
      else live?.set(Number(since), this.history[counts ? "write" : "writeAside"](content, world.time.monotonicMs()));
    }
    world.time.schedule(writeMs, () => this.#keepWriting());
  }
}

function pluginOf(node: Promise<StandbyNode>, disk: MachineDisk): VolumePlugin {
  return {
    kind: "flexVolume",
    async open() {
      const mounter = standbyMounter((await node).holders);
      return {
        ...mounter,
        async mount(request, options) {
          const mounted = await mounter.mount(request, options);
          if (request.pod.name === writerPod) disk.mounted = mounted.path;
          return mounted;
        },
      };
    },
    remove: async () => undefined,
  };
}
