import type { MountedVolume, VolumeContext, VolumeMounter, VolumeRequest } from "@revoada/fabric";
import { KeyedMutex, retry, sleep, unlessAborted } from "@revoada/utils";
import { isWithin } from "@revoada/utils/runtime";
import type { CsiContext } from "./context.ts";
import { CsiError } from "./core/errors.ts";
import { sourceOf } from "./core/requests.ts";
import { claimRoot, pathsOf, registryOf, sha256, shareRoot } from "./kubelet-directory.ts";
import { NodeVolume } from "./node-volume.ts";
import { readRecords, type VolumeRecord } from "./records.ts";
import { DriverRegistry } from "./registry.ts";

/** Workers may not watch claims. */
const resizeCheckMs = 5_000;

/** Options of {@link csiMounter}. */
export interface CsiOptions extends VolumeContext {
  /** The absolute path of kubelet's directory. The charts of drivers expect `/var/lib/kubelet`. */
  readonly root: string;
}

/** Registers the drivers of a node and mounts their volumes. Continues with the mounts that are recorded in `directory`. */
export async function csiMounter(options: CsiOptions): Promise<VolumeMounter> {
  const mounter = new CsiMounter(options, await readRecords(options.directory));
  // Each use tries again, and shows the reason on its pod.
  await mounter.start().catch((error: unknown) => options.logger.warn("CSI drivers cannot register", { error }));
  return mounter;
}

interface Entry {
  readonly volume: NodeVolume;
  /** The pods that it has a record of, or whose mount is under way. */
  readonly pods: Set<string>;
  readonly removed: AbortController;
}

class CsiMounter implements VolumeMounter {
  readonly #stop = new AbortController();
  readonly #context: CsiContext;
  readonly #drivers: DriverRegistry;
  readonly #volumes = new Map<string, Entry>();
  readonly #mutex = new KeyedMutex();
  #isStarted = false;

  constructor(options: CsiOptions, records: readonly VolumeRecord[]) {
    this.#context = { ...options, signal: this.#stop.signal };
    this.#drivers = new DriverRegistry(this.#context);
    for (const record of records) this.#add(record);
  }

  start(): Promise<void> {
    return this.#mutex.run("root", async () => {
      if (this.#isStarted) return;
      await claimRoot(this.#context);
      await this.#drivers.start();
      this.#isStarted = true;
    });
  }

  async prepareHostPath(path: string): Promise<void> {
    try {
      await this.start();
      await this.#mutex.run("root", () => shareRoot(this.#context));
    } catch (error) {
      // Other pods, such as those that collect metrics, only look at the directory.
      if (isWithin(path, registryOf(this.#context.root))) throw error;
    }
  }

  async mount(request: VolumeRequest, { signal }: { readonly signal: AbortSignal }): Promise<MountedVolume> {
    const { driver, volumeHandle: handle = `csi-${sha256(request.pod.uid + request.name)}` } = sourceOf(request);
    await this.start();
    signal.throwIfAborted();
    const key = sha256(`${driver}^${handle}`);
    const { target } = pathsOf(this.#context.root, request, driver, handle);
    for (const [other, { volume }] of this.#volumes)
      if (other !== key && volume.targets.some(({ path }) => path === target))
        throw new CsiError(
          "CSI_INVALID",
          `another volume of the pod is mounted at ${target}: rename the inline volume`,
        );
    const { volume, pods } =
      this.#volumes.get(key) ??
      this.#add({ version: 1, key, driver, handle, attachment: undefined, staging: undefined, targets: [] });
    pods.add(request.pod.uid);
    // An abort does not cancel the driver's call, so the unmount comes after its end.
    return unlessAborted(
      this.#mutex.run(key, () => volume.mount(request)),
      signal,
    );
  }

  async unmount(podUid: string, { signal }: { readonly signal: AbortSignal }): Promise<void> {
    const own = [...this.#volumes].filter(([, { pods }]) => pods.has(podUid));
    if (own.length > 0) await this.start();
    const steps = own.map(([key, { volume, pods, removed }]) =>
      this.#mutex.run(key, async () => {
        await volume.unmount(podUid);
        if (!pods.delete(podUid) || pods.size > 0) return;
        this.#volumes.delete(key);
        removed.abort();
      }),
    );
    for (const result of await unlessAborted(Promise.allSettled(steps), signal))
      if (result.status === "rejected") throw result.reason;
  }

  async pods(): Promise<readonly string[]> {
    return [...new Set(this.#volumes.values().flatMap(({ pods }) => pods))];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#mutex.idle();
  }

  #add(record: VolumeRecord): Entry {
    const entry = {
      volume: new NodeVolume(this.#context, this.#drivers, record),
      pods: new Set(record.targets.map(({ pod }) => pod)),
      removed: new AbortController(),
    };
    this.#volumes.set(record.key, entry);
    void this.#followResizes(record.key, entry);
    return entry;
  }

  async #followResizes(key: string, { volume, removed }: Entry): Promise<void> {
    const context = { ...this.#context, signal: AbortSignal.any([this.#stop.signal, removed.signal]) };
    while (!context.signal.aborted) {
      await sleep(resizeCheckMs, context);
      await retry("failed to check a volume for a resize", context, () => this.#mutex.run(key, () => volume.expand()));
    }
  }
}
