import type { Clock, Logger } from "@revoada/fabric";
import { alignedDelayMs, ignore, Mutex, sleep } from "@revoada/utils";
import { diskSpaceAt } from "@revoada/utils/node";
import { reserveOf } from "@revoada/workload/internal/agent";
import { type Disk, diskOf, stepBytes } from "../core/pool-size.ts";
import type { ElasticPool, SharedDisk } from "./elastic-pool.ts";

/** A program can take all free room at once, or write a gigabyte a second. So the signs of both are read often, and all else once a second. */
const pollMs = { signs: 100, busy: 50, pools: 1_000 };

/** What a node gives its pools. */
export interface DiskHost extends Pick<SharedDisk, "clock" | "logger" | "signal" | "isElastic"> {
  /** The free space below which the node evicts pods, if it was set. */
  readonly reserveBytes: () => number | undefined;
}

/** The room for pools on the disk of a directory. */
export async function readDisk(
  directory: string,
  { reserveBytes }: Pick<DiskHost, "reserveBytes">,
): Promise<Disk & { readonly freeBytes: number }> {
  const { freeBytes, totalBytes } = await diskSpaceAt(directory);
  return { ...diskOf(freeBytes, totalBytes, reserveOf(totalBytes, reserveBytes())), freeBytes };
}

/** Watches a disk for as long as pools in its files are mounted, and has them follow it. */
export class DiskWatch implements SharedDisk {
  readonly directory: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  readonly #host: DiskHost;
  readonly #mutex = new Mutex();
  readonly #pools = new Map<string, ElasticPool>();
  #isRunning = false;

  constructor(directory: string, host: DiskHost) {
    this.directory = directory;
    this.clock = host.clock;
    this.logger = host.logger;
    this.signal = host.signal;
    this.#host = host;
  }

  isElastic(): boolean {
    return this.#host.isElastic();
  }

  read(): ReturnType<SharedDisk["read"]> {
    return readDisk(this.directory, this.#host);
  }

  exclusively<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#mutex.run(work);
  }

  busyCount(): number {
    return [...this.#pools.values()].filter(({ isBusy }) => isBusy).length;
  }

  get(id: string): ElasticPool | undefined {
    return this.#pools.get(id);
  }

  add(id: string, pool: ElasticPool): void {
    this.#pools.set(id, pool);
    if (!this.#isRunning) void this.#run();
  }

  async delete(id: string): Promise<void> {
    const pool = this.#pools.get(id);
    this.#pools.delete(id);
    await pool?.stop();
  }

  async #run(): Promise<void> {
    const { clock, signal } = this;
    this.#isRunning = true;
    let last = { atMs: Number.NEGATIVE_INFINITY, freeBytes: 0 };
    while (this.#pools.size > 0 && !signal.aborted) {
      const disk = await this.read().catch(ignore("the holders of the pools report a disk that fails"));
      const atMs = clock.monotonicMs();
      const hasChanged = Math.abs((disk?.freeBytes ?? 0) - last.freeBytes) >= stepBytes;
      const isBusy = hasChanged || this.#pools.values().some((pool) => pool.needsAttention());
      if (disk !== undefined && (isBusy || atMs >= last.atMs + pollMs.pools - pollMs.busy)) {
        last = { atMs, freeBytes: disk.freeBytes };
        for (const pool of this.#pools.values()) pool.tend(disk);
      }
      await sleep(alignedDelayMs(isBusy ? pollMs.busy : pollMs.signs, clock), { clock, signal });
    }
    this.#isRunning = false;
  }
}
