import { statfs } from "node:fs/promises";
import {
  isFabricError,
  PodRuntimeError,
  type PodRuntimeErrorCode,
  type ImageStock,
  type RunStartOptions,
  type StockedImage,
} from "@revoada/fabric";
import { download, readJsonFile, replaceFile } from "@revoada/fabric/node";
import { ignore, Mutex, unlessCode, unlessFromFuture } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { isNative } from "./core/architectures.ts";
import {
  addedDigest,
  clusterRegistry,
  imageIdOf,
  isOfRepository,
  matchesPin,
  mirrorPath,
} from "./core/image-identity.ts";
import { credentialsFor, formatImage, type ImageReference, parseImage } from "./core/image-reference.ts";
import { containerState, type Image } from "./core/messages.ts";
import { foreignCause, isRateLimit, isRegistryFailure, lacksPlatform, pullFailure } from "./core/pull-failure.ts";
import type { CriClient } from "./cri/client.ts";
import { isEmulated } from "./emulation.ts";
import { type BlobSource, findPart, type ImageBlob, openRelay, type PinnedImage, type Relay } from "./peer-images.ts";

const pullTimeoutMs = 3_600_000;
const mirrorTimeoutMs = 60_000;
/** A program of the wrong architecture ends at once. */
const provingRunMs = 10_000;
const pinRemedy = "the pod must go on with the image that it ran before; delete the pod to run what the tag names now";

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

/** After a machine was off for a week, all its images look unused. Its pods get this long to start again. */
const startGraceMs = 3_600_000;

/** A pull with credentials. The runtime can have its image before the ledger does. */
interface PrivatePull {
  readonly name: string;
  /** The images that were on the node before. */
  readonly earlierIds: readonly string[];
}

/** The images that this node pulled. */
interface Ledger {
  /** By full name: the name under which the runtime stores it, which differs after a pull from the mirror. */
  readonly sources: Record<string, string>;
  /** By the full name of a tag: the digest that a pull has last added to an image that had others. */
  readonly digests: Record<string, string>;
  /** By image id. */
  readonly lastUsedMs: Record<string, number>;
  /** By the id of an image whose pull took credentials. `isSpare`: no container has used it on this node. */
  readonly access: Record<string, { readonly namespaces: readonly string[]; readonly isSpare: boolean }>;
  /** By full name: the id of the image that a pinned container last ran under it. A pull by digest sets no tag. */
  readonly standIns: Record<string, string>;
  /** The ids of the images that have run here although they state another architecture. */
  proven: readonly string[];
  /** Those whose outcome is not recorded yet. */
  privatePulls: readonly PrivatePull[];
  kept: Parameters<ImageStock["keep"]>[0];
}

type Peers = (image: PinnedImage) => Promise<readonly BlobSource[]>;

/** An image, with the `imageId` of the runs that use it. */
export type ResolvedImage = Image & { readonly imageId: string };

function referenceOf(name: string): ImageReference {
  const reference = parseImage(name);
  if (reference === undefined) throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `invalid image name "${name}"`);
  return reference;
}

/** The digest that the mirror has for a tag. `no-cache` takes only the origin's answer, and `only-if-cached` only the last one. */
async function mirroredDigest(
  mirror: string,
  reference: ImageReference,
  cache: "no-cache" | "only-if-cached",
): Promise<string | undefined> {
  const url = `http://${mirror}/v2/${mirrorPath(reference)}/manifests/${reference.version.slice(1)}`;
  const signal = AbortSignal.timeout(mirrorTimeoutMs);
  const response = await download(url, { method: "HEAD", headers: { "cache-control": cache }, signal }).catch(
    ignore("the pull goes on without the mirror"),
  );
  response?.body.destroy();
  return response?.headers.get("docker-content-digest") ?? undefined;
}

/** Pulls images according to their pull policy, and deletes those that are no longer used. */
export class Images implements ImageStock {
  readonly #client: CriClient;
  readonly #path: string;
  readonly #startedMs = performance.now();
  readonly #mirror: (() => Promise<string>) | undefined;
  readonly #peers: Peers | undefined;
  readonly #ledger: Ledger;
  readonly #runningPulls = new Set<PrivatePull>();
  readonly #saves = new Mutex();

  constructor(client: CriClient, ledgerPath: string, mirror: (() => Promise<string>) | undefined, peers?: Peers) {
    this.#client = client;
    this.#path = ledgerPath;
    this.#mirror = mirror;
    this.#peers = peers;
    const empty = {
      sources: {},
      digests: {},
      lastUsedMs: {},
      access: {},
      standIns: {},
      proven: [],
      privatePulls: [],
      kept: [],
    };
    this.#ledger = { ...empty, ...readJsonFile<Partial<Ledger>>(ledgerPath) };
  }

  /** Gets the image for a container that starts now. */
  async ensure(wanted: StockedImage, options: RunStartOptions): Promise<ResolvedImage> {
    const reference = referenceOf(wanted.image);
    const image = await this.#obtain(wanted, options).catch((error: unknown) => {
      const isMissing = isFabricError(error, "RUNTIME_IMAGE_NOT_FOUND", "RUNTIME_IMAGE_NEVER_PULL");
      if (!isMissing || wanted.pinnedDigest === undefined || wanted.image.includes("@")) throw error;
      throw new PodRuntimeError(error.code as PodRuntimeErrorCode, `${error.message}; ${pinRemedy}`);
    });
    const { access, standIns, lastUsedMs } = this.#ledger;
    if (image.id in lastUsedMs) lastUsedMs[image.id] = Date.now();
    const before = JSON.stringify([access[image.id], standIns]);
    if (image.id in access) this.#grant(image, wanted.namespace, false);
    if (wanted.pinnedDigest !== undefined) standIns[formatImage(reference)] = image.id;
    if (JSON.stringify([access[image.id], standIns]) !== before) await this.#save();
    const digest = wanted.pinnedDigest ?? this.#ledger.digests[formatImage(reference)];
    return { ...image, imageId: imageIdOf(image, reference, digest) };
  }

  async space(): ReturnType<ImageStock["space"]> {
    const { bsize, blocks, bavail } = await statfs((await this.directory()) ?? "/");
    return { capacityBytes: blocks * bsize, availableBytes: bavail * bsize };
  }

  async has(wanted: StockedImage): Promise<boolean> {
    await this.#settlePulls();
    const image = await this.#find(wanted);
    return image !== null && this.#isOpenTo(image, wanted) && (await this.whyForeign(image, wanted)) === undefined;
  }

  async fetch(wanted: StockedImage, { signal }: { readonly signal: AbortSignal }): Promise<void> {
    const isChecked = wanted.checksPlatform === true || wanted.pinnedDigest !== undefined;
    if (wanted.checksPlatform === true) await this.#refreshIfForeign(wanted, signal);
    const image = await this.#obtain(wanted, { signal });
    const fault = isChecked ? await this.whyForeign(image, wanted) : undefined;
    if (fault !== undefined) throw new PodRuntimeError("RUNTIME_IMAGE_NOT_FOUND", fault);
  }

  /** Why this machine cannot run an image that it has. A runtime pulls an image without an index whatever it was built for. */
  async whyForeign({ id }: Image, wanted: Pick<StockedImage, "image">): Promise<string | undefined> {
    const { info } = await this.#client.call("ImageStatus", { image: { image: id }, verbose: true });
    const { imageSpec } = JSON.parse(info["info"] ?? "{}") as { imageSpec?: { architecture?: string } };
    const architecture = imageSpec?.architecture ?? "";
    if (isNative(architecture, process.arch) || (await isEmulated(architecture))) return undefined;
    if (await this.#hasRun(id)) return undefined;
    return `${foreignCause}: "${wanted.image}" is for ${architecture}`;
  }

  /** A part of an image for another machine. Undefined unless a pod of that namespace could run the image here. */
  async read(wanted: PinnedImage, digest: string, signal: AbortSignal): Promise<ImageBlob | undefined> {
    await this.#settlePulls();
    const image = wanted.pinnedDigest.startsWith("@") ? await this.#find(wanted) : null;
    if (image === null || !this.#isOpenTo(image, wanted)) return undefined;
    const part = await findPart(this.#client, wanted.pinnedDigest.slice(1), digest);
    return part && { mediaType: part.mediaType, size: part.size, chunks: this.#client.streamBlob(digest, signal) };
  }

  /** The next pull or collection saves the list. */
  keep(images: Ledger["kept"]): void {
    this.#ledger.kept = images;
  }

  /** Returns the ids of the deleted images. `isUrgent`: pods would be evicted next, so on a full disk the kept ones go too. */
  async collect(retention: Partial<ImageRetention> = {}, isUrgent = false): Promise<readonly string[]> {
    const { maxUnusedMs, minUnusedMs, maxDiskUsage } = { ...defaultRetention, ...retention };
    await this.#settlePulls();
    const { lastUsedMs } = this.#ledger;
    const { items } = await this.#client.call("ListContainers");
    const used = new Set(items.flatMap(({ image, imageRef }) => [image?.image, imageRef]));
    const kept = await this.#keptIds();
    const deleted: string[] = [];
    for (const [id] of Object.entries(lastUsedMs).toSorted(([, a], [, b]) => a - b)) {
      if (used.has(id) || (kept.has(id) && !isUrgent) || (await this.#status(id))?.pinned === true) {
        lastUsedMs[id] = Date.now();
        continue;
      }
      // A use from the future would keep the image on a full disk.
      lastUsedMs[id] = unlessFromFuture(lastUsedMs[id], Date.now()) ?? Date.now();
      const fullDiskMs = kept.has(id) ? 0 : minUnusedMs;
      const limitMs = (await this.#diskUsage()) > maxDiskUsage ? fullDiskMs : maxUnusedMs;
      if (Date.now() - (lastUsedMs[id] ?? 0) < limitMs) continue;
      if (limitMs > startGraceMs && performance.now() - this.#startedMs < startGraceMs) continue;
      await this.#client.call("RemoveImage", { image: { image: id } });
      delete lastUsedMs[id];
      delete this.#ledger.access[id];
      deleted.push(id);
    }
    for (const [name, source] of deleted.length > 0 ? Object.entries(this.#ledger.sources) : [])
      if ((await this.#status(source)) === null) {
        delete this.#ledger.sources[name];
        delete this.#ledger.digests[name];
      }
    this.#ledger.proven = this.#ledger.proven.filter((id) => !deleted.includes(id));
    for (const [name, id] of Object.entries(this.#ledger.standIns))
      if (deleted.includes(id)) delete this.#ledger.standIns[name];
    await this.#save();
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

  async #obtain(wanted: StockedImage, { signal, onEvent }: RunStartOptions): Promise<Image> {
    const { image: name, pinnedDigest, pullPolicy } = wanted;
    await this.#settlePulls();
    const present = pullPolicy === "Always" && pinnedDigest === undefined ? null : await this.#find(wanted);
    if (present !== null && this.#mayUse(present, wanted)) {
      onEvent?.("Pulled", `Container image "${name}" already present on machine`);
      return present;
    }
    if (pullPolicy === "Never") {
      const message = `image "${name}" is not present and its pull policy is Never`;
      throw new PodRuntimeError("RUNTIME_IMAGE_NEVER_PULL", message);
    }
    onEvent?.("Pulling", `Pulling image "${name}"`);
    const startMs = performance.now();
    try {
      const image = await this.#pullWanted(wanted, signal);
      onEvent?.("Pulled", `Successfully pulled image "${name}" in ${Math.round(performance.now() - startMs)}ms`);
      return image;
    } catch (error) {
      if (!isFabricError(error, "RUNTIME_IMAGE_NOT_FOUND")) throw error;
      const id = this.#ledger.standIns[formatImage(referenceOf(name))];
      const standIn = id === undefined || pinnedDigest || pullPolicy === "Always" ? null : await this.#status(id);
      if (standIn === null || !this.#isOpenTo(standIn, wanted)) throw error;
      onEvent?.("Pulled", `Container image "${name}" already present on machine`);
      return standIn;
    }
  }

  async #pullWanted(wanted: StockedImage, signal: AbortSignal | undefined): Promise<Image> {
    const { image: name, pinnedDigest } = wanted;
    const reference = referenceOf(name);
    if (pinnedDigest === undefined) return this.#pull(reference, wanted, signal);
    if (pinnedDigest.startsWith("@")) return this.#pullPinned({ ...reference, version: pinnedDigest }, wanted, signal);
    // An id cannot be pulled, but the tag may lead to it. A pull must not replace what an operator has loaded under that tag.
    const isLoaded = !(formatImage(reference) in this.#ledger.sources) && (await this.#find({ image: name })) !== null;
    const image = isLoaded ? undefined : await this.#pull(reference, wanted, signal);
    if (image !== undefined && matchesPin(image, reference, pinnedDigest)) return image;
    const message = `the image came from no registry: "${name}" is not ${pinnedDigest} on this node`;
    throw new PodRuntimeError("RUNTIME_IMAGE_NOT_FOUND", message);
  }

  /** If the registry fails, the machines that have the image stand in for it. */
  async #pullPinned(reference: ImageReference, wanted: StockedImage, signal: AbortSignal | undefined): Promise<Image> {
    try {
      return await this.#pull(reference, wanted, signal);
    } catch (error) {
      if (!isFabricError(error, "RUNTIME_IMAGE_NOT_FOUND") || !isRegistryFailure(error.message)) throw error;
      const pinned = { namespace: wanted.namespace, image: wanted.image, pinnedDigest: reference.version };
      const sources = await this.#peers?.(pinned).catch(ignore("the registry's failure says more"));
      for (const source of sources ?? []) {
        using relay = await openRelay(source);
        const image = await this.#pull(reference, wanted, signal, relay).catch(unlessCode("RUNTIME_IMAGE_NOT_FOUND"));
        if (image !== undefined) return image;
      }
      throw error;
    }
  }

  #isOpenTo({ id }: Image, { namespace }: StockedImage): boolean {
    return this.#ledger.access[id]?.namespaces.includes(namespace) ?? true;
  }

  /** As in Kubernetes, any pod can name a private image that has run on its node. Neither a pin nor a spare copy widens that. */
  #mayUse(image: Image, wanted: StockedImage): boolean {
    if (wanted.pinnedDigest !== undefined) return this.#isOpenTo(image, wanted);
    if (this.#ledger.access[image.id]?.isSpare !== true) return true;
    return (
      this.#isOpenTo(image, wanted) && credentialsFor(referenceOf(wanted.image), wanted.credentials ?? []).length > 0
    );
  }

  #grant({ id }: Image, namespace: string, isSpare: boolean): void {
    const { access } = this.#ledger;
    access[id] = { namespaces: [...new Set(access[id]?.namespaces).add(namespace)], isSpare };
  }

  /** An image can state a wrong architecture, or bring its own emulator. What has run here must go on to do so. */
  async #hasRun(id: string): Promise<boolean> {
    if (this.#ledger.proven.includes(id)) return true;
    const { items } = await this.#client.call("ListContainers");
    const isRunning = items.some(
      ({ image, imageRef, state, createdAt }) =>
        [image?.image, imageRef].includes(id) &&
        state === containerState.running &&
        Date.now() - createdAt / 1e6 > provingRunMs,
    );
    if (!isRunning) return false;
    this.#ledger.proven = [...this.#ledger.proven, id];
    await this.#save();
    return true;
  }

  /** Pulls a tag again whose image is of no use here: it may have gained this platform. What an operator has loaded stays. */
  async #refreshIfForeign(wanted: StockedImage, signal: AbortSignal): Promise<void> {
    const { image: name, pinnedDigest, pullPolicy = "IfNotPresent" } = wanted;
    const reference = referenceOf(name);
    if (pinnedDigest !== undefined || name.includes("@") || pullPolicy !== "IfNotPresent") return;
    const present = formatImage(reference) in this.#ledger.sources ? await this.#find(wanted) : null;
    if (present === null || (await this.whyForeign(present, wanted)) === undefined) return;
    await this.#pull(reference, wanted, signal).catch(unlessCode("RUNTIME_IMAGE_NOT_FOUND"));
  }

  async #keptIds(): Promise<ReadonlySet<string | undefined>> {
    const kept = this.#ledger.kept.filter(({ image }) => parseImage(image) !== undefined);
    const listed = kept.length === 0 ? [] : (await this.#client.call("ListImages")).items;
    return new Set(await Promise.all(kept.map(async (wanted) => (await this.#find(wanted, listed))?.id)));
  }

  async #find({ image, pinnedDigest }: Ledger["kept"][number], listed?: readonly Image[]): Promise<Image | null> {
    const reference = referenceOf(image);
    const withDigest = async (digest: string): Promise<Image | null> => {
      const images = listed ?? (await this.#client.call("ListImages")).items;
      return images.find((one) => matchesPin(one, reference, digest)) ?? null;
    };
    if (pinnedDigest !== undefined) return withDigest(pinnedDigest);
    const name = formatImage(reference);
    const source = this.#ledger.sources[name];
    const named = (source === undefined ? null : await this.#status(source)) ?? (await this.#status(name));
    // After a pull of a tag through the mirror, the runtime has the digest only under the mirror's name.
    return named ?? (reference.version.startsWith("@") ? withDigest(reference.version) : null);
  }

  async #status(image: string): Promise<Image | null> {
    return (await this.#client.call("ImageStatus", { image: { image } })).image;
  }

  /** The mirror, which never gets credentials, then the origin with each matching pull secret. If `takesLastAnswer` by then, the mirror's last answer. */
  async *#sources(
    reference: ImageReference,
    { credentials = [], needsCurrentTag = false }: StockedImage,
    takesLastAnswer: () => boolean,
  ): AsyncGenerator<{ readonly source: string; readonly auth?: ReturnType<typeof credentialsFor>[number] }> {
    const mirror = await this.#mirror?.().catch(ignore("the pull goes on without the mirror"));
    const repository = `${mirror}/${mirrorPath(reference)}`;
    const isInternal = reference.registry === clusterRegistry;
    const canMove = !isInternal && !reference.version.startsWith("@");
    if (mirror !== undefined && (!canMove || !needsCurrentTag || (await mirroredDigest(mirror, reference, "no-cache"))))
      yield { source: repository + reference.version };
    if (isInternal) return;
    const logins = credentialsFor(reference, credentials);
    for (const auth of logins) yield { source: formatImage(reference), auth };
    if (logins.length === 0) yield { source: formatImage(reference) };
    if (mirror === undefined || !canMove || needsCurrentTag || !takesLastAnswer()) return;
    const last = await mirroredDigest(mirror, reference, "only-if-cached");
    if (last !== undefined) yield { source: `${repository}@${last}` };
  }

  /** The result of this node's last pull of a tag, if a pod may start from it while the registry limits the rate of pulls. */
  async #earlierPull(name: string, wanted: StockedImage): Promise<Image | null> {
    const mayKeep = wanted.needsCurrentTag !== true && wanted.pinnedDigest === undefined;
    const image = mayKeep && name in this.#ledger.sources ? await this.#find(wanted) : null;
    return image !== null && this.#isOpenTo(image, wanted) ? image : null;
  }

  /** An image from a `relay` counts as private. */
  async #pull(
    reference: ImageReference,
    wanted: StockedImage,
    signal: AbortSignal | undefined,
    relay?: Relay,
  ): Promise<Image> {
    const name = formatImage(reference);
    const credentials = credentialsFor(reference, wanted.credentials ?? []);
    const before = (await this.#client.call("ListImages")).items;
    let failure = "the cluster's registry is unavailable";
    let isLimited = false;
    const earlier = await this.#earlierPull(name, wanted);
    // What came from the origin itself may be newer than the mirror's last answer.
    const takesLastAnswer = (): boolean => isLimited && (earlier === null || this.#ledger.sources[name] !== name);
    const relayed = relay && [
      { source: `${relay.host}/${mirrorPath(reference)}${reference.version}`, auth: relay.auth },
    ];
    for await (const { source, auth } of relayed ?? this.#sources(reference, wanted, takesLastAnswer)) {
      const pull = { name, earlierIds: before.map(({ id }) => id) };
      try {
        if (auth !== undefined) await this.#beginPull(pull);
        const request = { image: { image: source }, auth };
        const { id } = await this.#client.call("PullImage", request, { timeoutMs: pullTimeoutMs, signal });
        const image = await this.#status(id);
        if (image === null) throw new PodRuntimeError("RUNTIME_UNAVAILABLE", `image "${name}" vanished after its pull`);
        const access = this.#ledger.access[image.id];
        if (auth === undefined) delete this.#ledger.access[image.id];
        // Pods of any namespace may rely on an image that was here before.
        else if (access !== undefined || !before.some((one) => one.id === image.id))
          this.#grant(image, wanted.namespace, access?.isSpare ?? true);
        this.#forgetPull(pull);
        this.#ledger.sources[name] = source;
        const added = addedDigest(before, image, reference);
        if (added !== undefined) this.#ledger.digests[name] = added;
        this.#ledger.lastUsedMs[image.id] = Date.now();
        await this.#save();
        return image;
      } catch (error) {
        if (!isFabricError(error, "CRI_FAILED", "CRI_NOT_FOUND")) throw error;
        // The mirror's answer stands while the origin is off.
        if (!lacksPlatform(failure)) failure = error.message;
        isLimited ||= isRateLimit(error.message);
        this.#forgetPull(pull);
        if (auth !== undefined) await this.#save();
      } finally {
        this.#runningPulls.delete(pull);
      }
    }
    // A registry that denies access to a private image has the last word.
    if (isLimited && earlier !== null && (isRateLimit(failure) || !(earlier.id in this.#ledger.access))) return earlier;
    throw new PodRuntimeError("RUNTIME_IMAGE_NOT_FOUND", pullFailure(name, reference, failure, credentials.length > 0));
  }

  #beginPull(pull: PrivatePull): Promise<void> {
    this.#runningPulls.add(pull);
    this.#ledger.privatePulls = [...this.#ledger.privatePulls, pull];
    return this.#save();
  }

  #forgetPull(pull: PrivatePull): void {
    this.#ledger.privatePulls = this.#ledger.privatePulls.filter((one) => one !== pull);
  }

  /** Records the images of pulls that were interrupted, as by a power cut. Until the next save, a restart repeats this. */
  async #settlePulls(): Promise<void> {
    const { privatePulls, lastUsedMs } = this.#ledger;
    for (const pull of privatePulls.filter((one) => !this.#runningPulls.has(one))) {
      const reference = referenceOf(pull.name);
      for (const image of (await this.#client.call("ListImages")).items) {
        if (image.id in lastUsedMs || pull.earlierIds.includes(image.id)) continue;
        if (![...image.repoTags, ...image.repoDigests].some((name) => isOfRepository(name, reference))) continue;
        // It may be the work of another namespace's pull, so each has to show its credentials again.
        this.#ledger.access[image.id] = { namespaces: [], isSpare: true };
        lastUsedMs[image.id] = Date.now();
      }
      this.#forgetPull(pull);
    }
  }

  async #diskUsage(): Promise<number> {
    const directory = await this.directory();
    if (directory === undefined) return 0;
    const { blocks, bavail } = await statfs(directory);
    return 1 - bavail / blocks;
  }

  /** Without private images, losing the ledger costs another pull at worst, so it is not synced. */
  #save(): Promise<void> {
    return this.#saves.run(async () => {
      const { access, privatePulls } = this.#ledger;
      const text = JSON.stringify(this.#ledger);
      if (privatePulls.length === 0 && Object.keys(access).length === 0) replaceFile(this.#path, text);
      else await writeDurably(this.#path, [Buffer.from(text)], { mode: 0o600 });
    });
  }
}
