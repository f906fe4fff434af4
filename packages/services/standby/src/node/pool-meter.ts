import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { PoolUsage } from "@revoada/pod-host/internal/keys";
import { claimText } from "@revoada/pod-host/internal/volumes";
import { ignore, waitAtMost } from "@revoada/utils";
import { exclusiveBytes } from "../btrfs/exclusive-bytes.ts";
import { dividePool } from "../core/pool-usage.ts";
import type { Space } from "../core/space.ts";
import type { Holder } from "./holder.ts";
import type { Holders } from "./holders.ts";

const waitMs = 2_000;

/** The measurement of a pool's set-aside writes. It may outlast the question that has started it, and then answers the next. */
interface SetAsideReading {
  work?: Promise<unknown> | undefined;
  bytes?: number | undefined;
}

/** Tells what the pools of a node take of its disk, within seconds. It never walks their live files. */
export class PoolMeter {
  readonly #holders: Holders;
  readonly #directory: string;
  readonly #readings = new WeakMap<Holder, SetAsideReading>();

  /** `directory` has the files of the pools. */
  constructor(holders: Holders, directory: string) {
    this.#holders = holders;
    this.#directory = directory;
  }

  async usage(): Promise<readonly PoolUsage[]> {
    const all = await Promise.all([...this.#holders.all].map(([id, holder]) => this.#usageOf(id, holder)));
    return all.filter((one) => one !== undefined);
  }

  async #usageOf(id: string, holder: Holder): Promise<PoolUsage | undefined> {
    const { context } = this.#holders;
    const { hasPool, usedBytes: fileBytes, setAside, live, seed } = holder.report();
    if (!hasPool) return undefined;
    const [record, space, setAsideBytes] = await Promise.all([
      this.#holders.known(id),
      waitAtMost(waitMs, this.#spaceOf(id, holder), context),
      this.#setAsideBytes(holder, setAside),
    ]);
    const { reservedBytes = 0, usedBytes = 0 } = space ?? {};
    const hasSetAside = setAside.length > 0;
    const figures = {
      reservedBytes,
      usedBytes,
      fileBytes,
      setAsideBytes: hasSetAside ? (setAsideBytes ?? 0) : undefined,
    };
    const amounts = dividePool(record, context.node.name, figures);
    return {
      id,
      claim: record && claimText(record.claim),
      ...amounts,
      // A node that has not read the records yet must call no pool unused.
      state: this.#holders.records() === undefined ? "used" : amounts.state,
      hasSetAside,
      isMeasured: space !== undefined && setAsideBytes !== undefined,
      livePath: live === undefined ? undefined : holder.store?.pool.pathOf(live),
      seed,
    };
  }

  /** A pool that cannot be mounted or written still takes its file. */
  async #spaceOf(id: string, { store }: Holder): Promise<Pick<Space, "reservedBytes" | "usedBytes"> | undefined> {
    const space = await store?.pool.space().catch(ignore("health reports the pool"));
    if (space !== undefined)
      return { ...space, usedBytes: space.usedBytes + (space.isShared ? 0 : space.pendingBytes) };
    const file = await stat(join(this.#directory, `${id}.img`)).catch(ignore("its size is shown as unknown"));
    return file && { reservedBytes: 512 * file.blocks, usedBytes: 512 * file.blocks };
  }

  async #setAsideBytes(holder: Holder, paths: readonly string[]): Promise<number | undefined> {
    if (paths.length === 0) return 0;
    const { context } = this.#holders;
    const reading = this.#readings.getOrInsert(holder, {});
    reading.work ??= exclusiveBytes(paths, context.signal)
      .then((bytes) => (reading.bytes = bytes), ignore("their size is shown as unknown"))
      .finally(() => (reading.work = undefined));
    await waitAtMost(waitMs, reading.work, context);
    return reading.bytes;
  }
}
