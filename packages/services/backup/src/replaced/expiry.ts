/** Counts the weeks of the data that restores have replaced, and deletes what is due. */
import { isFabricError } from "@revoada/fabric";
import { ignore, memberAllows, sleep } from "@revoada/utils";
import { isPodFinished, standbyIdAt, standbyPlace } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { listAppData } from "../app-data.ts";
import type { VolumeEntry } from "../core/manifest.ts";
import { holdOn, isSamePlace, isUsedBy, type ReplacedData, type Replacement, weekMs } from "../core/replaced.ts";
import type { BackupHost } from "../host.ts";
import type { Job } from "../job.ts";
import { lockHolder } from "../lock.ts";
import { replacedDirectories } from "../migrations/replaced-directories.ts";
import { listObjects, listVolumes, poolsInUse } from "../objects.ts";
import { readBackupState } from "../store.ts";
import { changeReplaced, newEntry } from "./store.ts";

const lookMs = 600_000;
/** The other nodes start at about the same time. */
const firstLookMs = 30_000;
/** How seldom the count of a week is written. A restart of all masters prolongs the week by at most this. */
const writeMs = 3_600_000;

/** Runs on every master. Each knows a lower bound of the time that has passed, and the list keeps the highest. No wall clock takes part. */
export class Expiry {
  readonly #host: BackupHost;
  readonly #ask: Job["ask"];
  readonly #signal: AbortSignal;
  /** By the id of an entry: the latest monotonic time at which its week can have begun. */
  #begunMs = new Map<string, number>();
  /** The nodes whose directories were searched for what earlier releases have left. */
  readonly #searched = new Set<string>();

  constructor(host: BackupHost, ask: Job["ask"], signal: AbortSignal) {
    this.#host = host;
    this.#ask = ask;
    this.#signal = signal;
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    const { clock, logger } = this.#host;
    const signal = this.#signal;
    for (await sleep(firstLookMs, { clock, signal }); !signal.aborted; await sleep(lookMs, { clock, signal }))
      await this.look().catch((error: unknown) => {
        // Health reports a lost quorum.
        if (signal.aborted || (isFabricError(error) && error.retryable)) return;
        logger.warn("failed to look after the data that restores have replaced", { error });
      });
  }

  async look(): Promise<void> {
    const listed = await this.track().catch((error: unknown) => {
      // Without a quorum, this master cannot tell for how long the data's machine is away.
      this.#begunMs.clear();
      throw error;
    });
    for (const entry of listed.filter(({ keptMs }) => keptMs >= weekMs)) {
      const { id, name, node, place } = entry;
      try {
        if (!(await this.#delete(entry))) continue;
        this.#host.logger.info("deleted data that a restore had replaced", { name, node, place });
        await changeReplaced(this.#host, (entries) => entries.filter((one) => one.id !== id));
      } catch (error) {
        this.#signal.throwIfAborted();
        this.#host.logger.warn("failed to delete data that a restore has replaced", { name, node, place, error });
      }
    }
  }

  /** Brings the list up to date, and resolves with it. */
  async track(): Promise<readonly ReplacedData[]> {
    const host = this.#host;
    const known = new Set((await changeReplaced(host, (entries) => entries)).map(({ id }) => id));
    const pools = (await (await poolsInUse(host))?.list(this.#signal)) ?? [];
    const volumes = await listVolumes(host);
    const ofPools = pools.flatMap(({ id, name, node, isReplaced }): Replacement | [] => {
      const uid = volumes.find((one) => one.name === name)?.uid;
      return isReplaced && uid !== undefined ? { name, uid, node, place: standbyPlace(id) } : [];
    });
    const found = [...ofPools, ...(await this.#searchDirectories())].filter((one) => !isUsedBy(one, volumes));
    const exists = ({ node, place }: ReplacedData): boolean =>
      standbyIdAt(place) === undefined
        ? host.nodes.list().some(({ name }) => name === node)
        : pools.some(({ id }) => id === standbyIdAt(place));
    const entries = await changeReplaced(host, (stored) => [
      // An entry that was added meanwhile is later than what was read of the cluster.
      ...this.#counted(stored.filter((one) => !known.has(one.id) || (exists(one) && !isUsedBy(one, volumes)))),
      ...found.filter((one) => !stored.some((other) => isSamePlace(one, other))).map((one) => newEntry(host, one)),
    ]);
    const nowMs = host.clock.monotonicMs();
    const counting = entries.filter(({ node }) => !this.#isAway(node));
    this.#begunMs = new Map(
      counting.map(({ id, keptMs }) => [id, Math.min(this.#begunMs.get(id) ?? nowMs, nowMs - keptMs)]),
    );
    return entries;
  }

  /** The week pauses while the data's machine is away, because its owner cannot look at it. */
  #isAway(node: string): boolean {
    return this.#host.nodes.list().some(({ name, isAlive }) => name === node && !isAlive);
  }

  #counted(entries: readonly ReplacedData[]): readonly ReplacedData[] {
    const nowMs = this.#host.clock.monotonicMs();
    const counted = entries.map((one) => {
      const passedMs = this.#isAway(one.node) ? 0 : Math.floor(nowMs - (this.#begunMs.get(one.id) ?? nowMs));
      return { ...one, keptMs: Math.min(weekMs, Math.max(one.keptMs, passedMs)) };
    });
    const isWorthWriting = entries.some(
      ({ keptMs }, at) => keptMs < weekMs && (counted[at]?.keptMs ?? 0) >= Math.min(weekMs, keptMs + writeMs),
    );
    return isWorthWriting ? counted : entries;
  }

  async #searchDirectories(): Promise<readonly Replacement[]> {
    const searches = this.#host.nodes
      .list()
      .filter((node) => node.isAlive && !this.#searched.has(node.name) && memberAllows(node, "elasticVolumes"))
      .map(async ({ name }) => {
        const directories = await this.#ask(name, "list-directories", undefined, {
          signal: AbortSignal.any([this.#signal, AbortSignal.timeout(firstLookMs)]),
        });
        const found = await replacedDirectories(this.#host, name, directories);
        this.#searched.add(name);
        return found;
      });
    return (await Promise.all(searches.map((one) => one.catch(ignore("the next look asks again", []))))).flat();
  }

  /** Resolves with false if something still holds it. All is read anew, because an earlier deletion may have taken long. */
  async #delete(entry: ReplacedData): Promise<boolean> {
    const host = this.#host;
    const { id, uid, name, node, place } = entry;
    const state = await readBackupState(host.catalog);
    const { volumes, paths } = await listAppData(host, state);
    const present: readonly VolumeEntry[] = [...volumes, ...paths];
    if (holdOn(entry, state, present) !== undefined || isUsedBy(entry, present) || this.#isAway(node)) return false;
    const pods = (await listObjects<Pod>(host, "Pod")).filter((pod) => !isPodFinished(pod));
    const mounted = pods.flatMap(({ spec }) => spec.volumes ?? []).flatMap(({ hostPath }) => hostPath ?? []);
    if (isUsedBy(entry, mounted)) return false;
    const isListed = (await changeReplaced(host, (entries) => entries)).some((one) => one.id === id);
    if (!isListed || lockHolder(host)?.startsWith("restore") === true) return false;
    const pool = standbyIdAt(place);
    const successor = present.find((one) => one.uid === uid && one.node === node)?.path;
    if (pool === undefined) return this.#ask(node, "delete-replaced", { name, place, successor });
    return (await (await poolsInUse(host))?.deleteReplaced(pool, this.#signal)) === true;
  }
}
