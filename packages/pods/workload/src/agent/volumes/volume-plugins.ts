import { existsSync, mkdirSync, realpathSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { join } from "node:path";
import type { VolumeMounter, VolumePlugin } from "@revoada/fabric";
import { isWithin, removeTree } from "@revoada/utils/runtime";
import { retry, sleep } from "../../helpers/retry.ts";
import type { Pod } from "../../types/pod.ts";
import { unbindSubPaths } from "./external-paths.ts";
import { fileLedger, type UseLedger } from "./use-ledger.ts";
import { VolumeUses, type VolumeUsesOptions } from "./volume-uses.ts";

/** How long stale mounts hold up pods that have nothing to do with them. A hung server or a missing driver must not stop the node. */
const cleanUpWaitMs = 20_000;
const interruptMs = 2_000;

interface VolumePluginsOptions extends Omit<VolumeUsesOptions, "ledger"> {
  readonly ledger?: UseLedger | undefined;
  readonly plugins: readonly VolumePlugin[];
  /** The agent's directory. */
  readonly directory: string;
}

const directoryOf = (agent: string, { kind }: VolumePlugin): string => join(agent, "plugins", kind);
const usesOf = (agent: string): string => join(agent, "uses");
const subPathsOf = (agent: string): string => join(agent, "sub-paths");

/** Unmounts all that `plugins` have mounted for the stopped agent of `directory`, whose programs have ended. Deletes no data of a volume. */
export async function removePluginMounts(directory: string, plugins: readonly VolumePlugin[]): Promise<void> {
  await unbindSubPaths(subPathsOf(directory));
  for (const plugin of plugins) {
    const own = directoryOf(directory, plugin);
    if (!existsSync(own)) continue;
    await plugin.remove(await realpath(own));
    await removeTree(own);
  }
  await removeTree(usesOf(directory));
}

/** The volume plugins of a node. Opens each when it is needed, and removes the mounts of pods that are gone. */
export class VolumePlugins implements AsyncDisposable {
  readonly uses: VolumeUses;
  readonly #options: VolumePluginsOptions;
  readonly #used: Set<VolumePlugin>;
  readonly #opened = new Map<VolumePlugin, Promise<VolumeMounter>>();
  readonly #unmounting = new Map<string, Promise<void>>();
  /** By uid, since when a pod that was deleted in the node's absence is known to have mounts. */
  readonly #staleSinceMs = new Map<string, number>();

  constructor(options: VolumePluginsOptions) {
    const { plugins, directory } = options;
    this.#options = options;
    this.uses = new VolumeUses({ ...options, ledger: options.ledger ?? fileLedger(usesOf(directory)) });
    this.#used = new Set(plugins.filter((one) => one.isEager === true || existsSync(directoryOf(directory, one))));
    for (const plugin of this.#used)
      void retry(`failed to open the ${plugin.kind} volume plugin`, options, () => this.open(plugin));
  }

  /** The plugin for a pod's volume or a PersistentVolume's spec. */
  find(source: object): VolumePlugin | undefined {
    return this.#options.plugins.find(({ kind }) => Reflect.get(source, kind) instanceof Object);
  }

  open(plugin: VolumePlugin): Promise<VolumeMounter> {
    let opened = this.#opened.get(plugin);
    if (opened === undefined) {
      opened = this.#open(plugin);
      this.#used.add(plugin);
      this.#opened.set(plugin, opened);
      opened.catch(() => this.#opened.delete(plugin));
    }
    return opened;
  }

  subPathDirectory(uid: string): string {
    return join(subPathsOf(this.#options.directory), uid);
  }

  async prepareHostPath(path: string): Promise<void> {
    for (const plugin of this.#servedThrough(path)) await (await this.open(plugin)).prepareHostPath?.(path);
  }

  /** The uids of the pods that have mounts. A plugin that fails to open must not hold up the pods of the whole node, and is left out. */
  async pods(): Promise<readonly string[]> {
    return [...new Set([...this.uses.pods(), ...(await this.#holders()).flatMap(({ uids }) => uids)])];
  }

  /** Notes that a pod was deleted while the node was away. */
  markStale(uid: string): void {
    if (this.#used.size > 0 && !this.#staleSinceMs.has(uid))
      this.#staleSinceMs.set(uid, this.#options.clock.monotonicMs());
  }

  /** True while a pod must wait for stale mounts to go. The pods of drivers never do: they do the unmounting. */
  async mustWait({ metadata, spec }: Pod): Promise<boolean> {
    if (this.#unmounting.has(metadata.uid ?? "")) return true;
    if (this.#staleSinceMs.size === 0) return false;
    if (spec.volumes?.some(({ hostPath }) => hostPath && this.#servedThrough(hostPath.path).length > 0)) return false;
    const recentMs = this.#options.clock.monotonicMs() - cleanUpWaitMs;
    return (await this.pods()).some(
      (uid) => uid !== metadata.uid && (this.#staleSinceMs.get(uid) ?? recentMs) > recentMs,
    );
  }

  /** Unmounts in the background for a pod without a worker, unless it gets one meanwhile. Its programs must have ended. */
  unmountStray(uid: string, isStray: (uid: string) => boolean): void {
    void retry("failed to unmount the volumes of an orphaned pod", this.#options, async () => {
      if (isStray(uid)) await this.unmount(uid);
    });
  }

  /** Once the grace period of a deleted pod is over, keeps failing the I/O that its programs hang in, until its volumes are unmounted. */
  interruptAfter(uid: string, graceMs: () => number): void {
    if (this.#used.size === 0) return;
    const { clock, signal } = this.#options;
    const sinceMs = clock.monotonicMs();
    void retry("failed to interrupt the volumes of a deleted pod", this.#options, async () => {
      for (; !signal.aborted; await sleep(interruptMs, this.#options)) {
        const holders = (await this.#holders()).filter(
          ({ mounter, uids }) => "interrupt" in mounter && uids.includes(uid),
        );
        if (holders.length === 0 || this.#unmounting.has(uid)) return;
        if (clock.monotonicMs() - sinceMs > graceMs())
          for (const { mounter } of holders) await mounter.interrupt?.(uid);
      }
    });
  }

  /** The pod's programs must have ended. */
  async unmount(uid: string): Promise<void> {
    if (this.#used.size === 0) return this.uses.release(uid);
    const done = this.#unmounting.get(uid) ?? this.#unmount(uid).finally(() => this.#unmounting.delete(uid));
    this.#unmounting.set(uid, done);
    await done;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#opened.values().map(async (opened) => (await opened)[Symbol.asyncDispose]()));
  }

  async #open(plugin: VolumePlugin): Promise<VolumeMounter> {
    const { nodeName, objects, clock, logger, signal } = this.#options;
    signal.throwIfAborted();
    const own = directoryOf(this.#options.directory, plugin);
    mkdirSync(own, { recursive: true, mode: 0o700 });
    return plugin.open({ nodeName, objects, clock, logger, directory: realpathSync(own) });
  }

  async #unmount(uid: string): Promise<void> {
    const { signal } = this.#options;
    await unbindSubPaths(this.subPathDirectory(uid));
    // A volume must not be reported as free while its plugin cannot be asked.
    if (this.uses.pods().includes(uid)) for (const plugin of this.#used) await this.open(plugin);
    const holders = (await this.#holders()).filter(({ uids }) => uids.includes(uid));
    const results = await Promise.allSettled(holders.map(({ mounter }) => mounter.unmount(uid, { signal })));
    for (const result of results) if (result.status === "rejected") throw result.reason;
    await this.uses.release(uid);
    this.#staleSinceMs.delete(uid);
  }

  async #holders(): Promise<readonly { readonly mounter: VolumeMounter; readonly uids: readonly string[] }[]> {
    const opened = await Promise.allSettled([...this.#used].map((plugin) => this.open(plugin)));
    const mounters = opened.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
    return Promise.all(mounters.map(async (mounter) => ({ mounter, uids: await mounter.pods() })));
  }

  #servedThrough(path: string): readonly VolumePlugin[] {
    return this.#options.plugins.filter(({ driverDirectory }) => driverDirectory && isWithin(path, driverDirectory));
  }
}
