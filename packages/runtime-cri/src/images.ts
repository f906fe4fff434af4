import { statfs } from "node:fs/promises";
import { isFabricError, PodRuntimeError, type RunContainer, type RunStartOptions } from "@revoada/fabric";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import { credentialsFor, formatImage, type ImageReference, parseImage } from "./core/image-reference.ts";
import type { Image } from "./core/messages.ts";
import type { CriClient } from "./cri/client.ts";

/** The registry name of images that were pushed to the cluster. */
const clusterRegistry = "revoada.internal";
const pullTimeoutMs = 3_600_000;
/** How containerd and CRI-O report a registry's 401 or 403. */
const deniedPull = /unauthorized|forbidden|denied|authentication required|authorization failed/i;
const credentialsRemedy = "give the pod imagePullSecrets: a node's config.json and credential providers are not used";

/** When images that no container uses are deleted. Only images that this node pulled are affected. */
export interface ImageRetention {
  /** Default: 7 days. */
  readonly maxUnusedMs: number;
  /** Protects an image between its pull and its first container. Default: 2 minutes. */
  readonly minUnusedMs: number;
  /** Above this share of the disk, the least recently used images go early. Default: 0.85. */
  readonly maxDiskUsage: number;
}

const defaultRetention: ImageRetention = { maxUnusedMs: 7 * 86_400_000, minUnusedMs: 120_000, maxDiskUsage: 0.85 };

/** The images that this node pulled. */
interface Ledger {
  /** By full name: the name under which the runtime stores it, which differs after a pull from the mirror. */
  readonly sources: Record<string, string>;
  /** By image id. */
  readonly lastUsedMs: Record<string, number>;
}

/** Pulls images according to their pull policy, and deletes those that are no longer used. */
export class Images {
  readonly #client: CriClient;
  readonly #path: string;
  readonly #mirror: (() => Promise<string>) | undefined;
  readonly #ledger: Ledger;

  constructor(client: CriClient, ledgerPath: string, mirror: (() => Promise<string>) | undefined) {
    this.#client = client;
    this.#path = ledgerPath;
    this.#mirror = mirror;
    // Losing it costs another pull at worst.
    this.#ledger = { sources: {}, lastUsedMs: {}, ...readJsonFile<Partial<Ledger>>(ledgerPath) };
  }

  async ensure(name: string, container: RunContainer, { signal, onEvent }: RunStartOptions): Promise<Image> {
    const reference = parseImage(name);
    if (reference === undefined) throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `invalid image name "${name}"`);
    const present = container.pullPolicy === "Always" ? null : await this.#find(formatImage(reference));
    if (present !== null) {
      if (present.id in this.#ledger.lastUsedMs) this.#ledger.lastUsedMs[present.id] = Date.now();
      onEvent?.("Pulled", `Container image "${name}" already present on machine`);
      return present;
    }
    if (container.pullPolicy === "Never")
      throw new PodRuntimeError(
        "RUNTIME_IMAGE_NEVER_PULL",
        `image "${name}" is not present and its pull policy is Never`,
      );
    onEvent?.("Pulling", `Pulling image "${name}"`);
    const startMs = performance.now();
    const image = await this.#pull(reference, container, signal);
    onEvent?.("Pulled", `Successfully pulled image "${name}" in ${Math.round(performance.now() - startMs)}ms`);
    return image;
  }

  /** Returns the ids of the deleted images. */
  async collect(retention: Partial<ImageRetention> = {}): Promise<readonly string[]> {
    const { maxUnusedMs, minUnusedMs, maxDiskUsage } = { ...defaultRetention, ...retention };
    const { lastUsedMs } = this.#ledger;
    const { items } = await this.#client.call("ListContainers");
    const used = new Set(items.flatMap(({ image, imageRef }) => [image?.image, imageRef]));
    const deleted: string[] = [];
    for (const [id] of Object.entries(lastUsedMs).toSorted(([, a], [, b]) => a - b)) {
      if (used.has(id) || (await this.#status(id))?.pinned === true) {
        lastUsedMs[id] = Date.now();
        continue;
      }
      const limitMs = (await this.#diskUsage()) > maxDiskUsage ? minUnusedMs : maxUnusedMs;
      if (Date.now() - (lastUsedMs[id] ?? 0) < limitMs) continue;
      await this.#client.call("RemoveImage", { image: { image: id } });
      delete lastUsedMs[id];
      deleted.push(id);
    }
    for (const [name, source] of deleted.length > 0 ? Object.entries(this.#ledger.sources) : [])
      if ((await this.#status(source)) === null) delete this.#ledger.sources[name];
    this.#save();
    return deleted;
  }

  /** An image that came from the mirror is listed under the name that it was pulled for. */
  async list(): Promise<readonly { readonly names: readonly string[]; readonly sizeBytes: number }[]> {
    const pulledFor = new Map(Object.entries(this.#ledger.sources).map(([name, source]) => [source, name]));
    const { items } = await this.#client.call("ListImages");
    return items.map(({ repoDigests, repoTags, size }) => ({
      names: [...new Set([...repoDigests, ...repoTags].map((name) => pulledFor.get(name) ?? name))],
      sizeBytes: size,
    }));
  }

  /** Where the runtime keeps images and writable layers. */
  async directory(): Promise<string | undefined> {
    return (await this.#client.call("ImageFsInfo")).items[0]?.fsId.mountpoint;
  }

  async #find(name: string): Promise<Image | null> {
    const source = this.#ledger.sources[name];
    return (source === undefined ? null : await this.#status(source)) ?? this.#status(name);
  }

  async #status(image: string): Promise<Image | null> {
    return (await this.#client.call("ImageStatus", { image: { image } })).image;
  }

  /** Tries the mirror, which never gets credentials, then the origin with each matching pull secret. */
  async #pull(reference: ImageReference, container: RunContainer, signal: AbortSignal | undefined): Promise<Image> {
    const name = formatImage(reference);
    const isInternal = reference.registry === clusterRegistry;
    const credentials = credentialsFor(reference, container.credentials ?? []);
    let failure = "the cluster's registry is unavailable";
    const mirror = await this.#mirror?.().catch(() => undefined);
    const prefix = isInternal ? "" : `${reference.registry.replace(":", "_")}/`;
    const mirrored = `${mirror}/${prefix}${reference.repository}${reference.version}`;
    const attempts = [
      ...(mirror === undefined ? [] : [{ source: mirrored, auth: undefined }]),
      ...(isInternal ? [] : credentials.length > 0 ? credentials : [undefined]).map((auth) => ({ source: name, auth })),
    ];
    for (const { source, auth } of attempts) {
      try {
        const request = { image: { image: source }, auth };
        const { id } = await this.#client.call("PullImage", request, { timeoutMs: pullTimeoutMs, signal });
        const image = await this.#status(id);
        if (image === null) throw new PodRuntimeError("RUNTIME_UNAVAILABLE", `image "${name}" vanished after its pull`);
        this.#ledger.sources[name] = source;
        this.#ledger.lastUsedMs[image.id] = Date.now();
        this.#save();
        return image;
      } catch (error) {
        if (!isFabricError(error, "CRI_FAILED", "CRI_NOT_FOUND")) throw error;
        failure = error.message;
      }
    }
    const remedy = credentials.length === 0 && deniedPull.test(failure) ? `; ${credentialsRemedy}` : "";
    throw new PodRuntimeError("RUNTIME_IMAGE_NOT_FOUND", `failed to pull image "${name}": ${failure}${remedy}`);
  }

  async #diskUsage(): Promise<number> {
    const directory = await this.directory();
    if (directory === undefined) return 0;
    const { blocks, bavail } = await statfs(directory);
    return 1 - bavail / blocks;
  }

  #save(): void {
    replaceFile(this.#path, JSON.stringify(this.#ledger));
  }
}
