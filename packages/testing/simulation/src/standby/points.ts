import type { VolumeRecord } from "@revoada/standby/internal/testing";
import type { WorkloadWorld } from "../workloads/world.ts";
import type { Content } from "./history.ts";
import type { Storage } from "./storage.ts";

const maxManualPoints = 10;
/** Those of the two periods of the class, those on request, and those of rollbacks. */
const maxPoints = 9 + 8 + maxManualPoints + 7;

/** Checks the history in every record that is committed. */
export class Points {
  readonly #world: WorkloadWorld;
  readonly #storage: Storage;
  /** By volume and number. */
  readonly #snapshots = new Map<string, string>();
  readonly #contents = new Map<string, Content>();
  /** The snapshots of the requested points that a standby has had too. */
  readonly #promised = new Set<string>();

  constructor(world: WorkloadWorld, storage: Storage) {
    this.#world = world;
    this.#storage = storage;
  }

  get count(): number {
    return this.#snapshots.size;
  }

  observe({ id, history = [] }: VolumeRecord): void {
    const { monitor } = this.#world;
    if (history.length > maxPoints) monitor.fail("points-bounded", `the history has ${history.length} points`);
    const manual = history.filter(({ reason }) => reason === "manual");
    // The oldest is about to expire.
    if (manual.length >= maxManualPoints) this.#promised.clear();
    for (const { number, snapshot, reason, holders = [] } of history) {
      const former = this.#snapshots.get(`${id} ${number}`) ?? snapshot;
      // Only the ledgers know the numbers after a restore, and their machines may be gone.
      if (former !== snapshot && !this.#storage.history.isExcused)
        monitor.fail("point-numbers", `point ${number} was ${former}, and is now ${snapshot}`);
      this.#snapshots.set(`${id} ${number}`, snapshot);
      const [content] = holders.flatMap((node) => this.#storage.snapshotOn(node, id, snapshot) ?? []);
      if (content !== undefined && !this.#contents.has(snapshot)) this.#contents.set(snapshot, content);
      if (reason === "manual" && holders.length > 1 && manual.length < maxManualPoints) this.#promised.add(snapshot);
    }
  }

  /** Removed machines may take all copies of a point with them. */
  forgetPromises(): void {
    this.#promised.clear();
  }

  /** What is wrong with the history of a volume whose machines have had time to fetch it. */
  faultOf({ id, primary, standbys, history = [] }: VolumeRecord): string | undefined {
    const isOn = (node: string): boolean => this.#world.members.some((one) => one.name === node && one.isOn);
    const nodes = [primary, ...standbys.map(({ node }) => node)].filter(isOn);
    const missing = [...this.#promised].find((one) => history.every(({ snapshot }) => snapshot !== one));
    if (missing !== undefined) return `the point ${missing} has left the history`;
    // The newest may be on its way.
    for (const { number, snapshot } of history.slice(0, -1).filter(({ holders }) => holders?.some(isOn))) {
      const wanted = this.#contents.get(snapshot);
      const lacking = nodes.find((node) => this.#storage.snapshotOn(node, id, snapshot) !== wanted);
      if (lacking !== undefined) return `${lacking} lacks point ${number}, or has other files in it`;
    }
    return history.length === 0 ? "the history is empty" : undefined;
  }
}
