import { type ImageStock, isFabricError, type ObjectCatalog, type RegistryCredential } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { type ImageRequest, type ImageResult, isForeign, requestKey } from "../contract/image-requests.ts";
import { credentialsOf } from "../core/agent/container-spec.ts";
import { isSame } from "../helpers/canonical.ts";
import { objectOf } from "../helpers/objects.ts";
import type { TaskContext } from "../helpers/retry.ts";
import type { Secret } from "../types/core.ts";
import { reserveOf } from "./eviction/disk-usage.ts";

const firstRetryMs = 10_000;
/** Someone waits for the pull of an update. Spare copies must not use up a registry's rate limit, or the uplink. */
const limits = {
  update: { parallel: 3, lastRetryMs: 60_000 },
  spare: { parallel: 1, lastRetryMs: 900_000 },
} as const;
/** A tag rarely gains a platform, and a new owner asks anew anyway. */
const foreignRetryMs = 3_600_000;
const maxMessageLength = 500;

export interface ImageFetcherOptions extends TaskContext {
  readonly objects: Pick<ObjectCatalog, "get">;
  readonly stock: ImageStock;
  readonly reserveBytes: number | undefined;
  readonly onResult: () => void;
}

interface Entry {
  readonly request: ImageRequest;
  readonly cancel: AbortController;
  result: ImageResult | undefined;
  phase: "due" | "pulling" | "resting";
  failures: number;
  cancelRetry?: () => void;
}

function limitsOf({ rollout }: ImageRequest): (typeof limits)[keyof typeof limits] {
  return rollout === undefined ? limits.spare : limits.update;
}

/** Failures with the same cause differ in ports and request ids. Storing each would make an idle node write. */
function summaryOf(result: ImageResult | undefined): string | undefined {
  if (result === undefined || result.state === "present") return result?.state;
  return `${isForeign(result) ? "foreign" : result.state} ${result.message.split(": ", 1).join("")}`;
}

/** Pulls the images that the controllers ask this node for, and keeps them. */
export class ImageFetcher {
  readonly #options: ImageFetcherOptions;
  #entries = new Map<string, Entry>();

  constructor(options: ImageFetcherOptions) {
    this.#options = options;
    options.signal.addEventListener("abort", () => this.#entries.forEach((entry) => this.#end(entry)));
  }

  get results(): Readonly<Record<string, ImageResult>> {
    return Object.fromEntries([...this.#entries].flatMap(([key, { result }]) => (result ? [[key, result]] : [])));
  }

  /** Replaces the requests. `stored` are the results of an earlier start, which stand until they are checked. */
  request(requests: readonly ImageRequest[], stored: ReadonlyMap<string, ImageResult>): void {
    const former = this.#entries;
    this.#entries = new Map(
      requests.map((request): [string, Entry] => {
        const key = requestKey(request);
        const known = former.get(key);
        if (known !== undefined && isSame(known.request, request)) return [key, known];
        const result = stored.get(key) ?? (isForeign(known?.result) ? known?.result : undefined);
        return [key, { request, cancel: new AbortController(), result, phase: "due", failures: 0 }];
      }),
    );
    for (const [key, entry] of former) if (this.#entries.get(key) !== entry) this.#end(entry);
    this.#options.stock.keep(requests.map(({ image, digest }) => ({ image, pinnedDigest: digest })));
    this.#startDue();
  }

  /** Looks again for the spare copies, because the runtime's images have changed. Pulls nothing. */
  async recheck(): Promise<void> {
    for (const entry of this.#entries.values()) {
      const { request, result } = entry;
      if (entry.phase !== "resting" || request.rollout !== undefined) continue;
      const isPresent = await this.#options.stock.has({ ...request, pinnedDigest: request.digest });
      if (isPresent === (result?.state === "present") || entry.phase !== "resting") continue;
      // It may have been deleted for lack of space, which pulling it again at once would bring back.
      entry.failures = Number.POSITIVE_INFINITY;
      const message = `the copy was deleted: image "${request.image}" is pulled again later`;
      this.#finish(entry, isPresent ? { state: "present" } : { state: "unknown", message });
    }
  }

  #end(entry: Entry): void {
    entry.cancel.abort();
    entry.cancelRetry?.();
  }

  #startDue(): void {
    if (this.#options.signal.aborted) return;
    for (const [{ parallel }, entries] of Map.groupBy(this.#entries.values(), ({ request }) => limitsOf(request))) {
      const free = parallel - entries.filter(({ phase }) => phase === "pulling").length;
      // New requests go first, so that an unreachable registry holds up no other.
      const due = entries.filter(({ phase }) => phase === "due").toSorted((a, b) => a.failures - b.failures || 0);
      for (const entry of due.slice(0, free)) {
        entry.phase = "pulling";
        void this.#pull(entry).then((result) => this.#finish(entry, result));
      }
    }
  }

  #finish(entry: Entry, outcome: ImageResult): void {
    const { clock, onResult } = this.#options;
    if (entry.cancel.signal.aborted) return;
    // An outage of the registry says nothing new about the architecture.
    const isStanding = outcome.state !== "present" && entry.request.checksPlatform && isForeign(entry.result);
    const result = (isStanding ? entry.result : undefined) ?? outcome;
    entry.phase = "resting";
    entry.cancelRetry?.();
    if (result.state !== "present") {
      const lastRetryMs = isForeign(result) ? foreignRetryMs : limitsOf(entry.request).lastRetryMs;
      const delayMs = Math.min(firstRetryMs * 2 ** entry.failures, lastRetryMs);
      entry.failures += 1;
      entry.cancelRetry = clock.schedule(delayMs, () => {
        entry.phase = "due";
        this.#startDue();
      });
    }
    if (summaryOf(result) !== summaryOf(entry.result)) {
      entry.result = result;
      onResult();
    }
    this.#startDue();
  }

  /** Never rejects. */
  async #pull({ request, cancel: { signal }, failures }: Entry): Promise<ImageResult> {
    const { stock, logger } = this.#options;
    const { image, namespace, digest: pinnedDigest, pullPolicy = "IfNotPresent", rollout } = request;
    const checksPlatform = request.checksPlatform === true;
    const unreadable: string[] = [];
    try {
      if (rollout === undefined) {
        if (await stock.has({ image, namespace, pinnedDigest })) return { state: "present" };
        if (await this.#isShortOfSpace())
          return { state: "unknown", message: `the disk is nearly full: image "${image}" is not pulled in advance` };
      }
      const credentials: RegistryCredential[] = [];
      for (const name of request.secrets ?? []) {
        const found = await this.#credentialsIn(namespace, name, signal);
        if (found === undefined) unreadable.push(name);
        else credentials.push(...found);
      }
      await stock.fetch({ image, namespace, pinnedDigest, pullPolicy, credentials, checksPlatform }, { signal });
      return { state: "present" };
    } catch (error) {
      if (!signal.aborted)
        logger[failures === 0 ? "info" : "debug"]("cannot pull an image in advance", { image, error });
      const message = messageOf(error).slice(0, maxMessageLength);
      if (checksPlatform && message.startsWith("the image is not built for"))
        return { state: "failed", message, isForeign: true };
      if (unreadable.length === 0) return { state: "failed", message };
      const cause = `the node may read the pull secret ${unreadable.join(", ")} only once it has the pod`;
      return { state: "unknown", message: `${cause}: image "${image}" is not pulled in advance` };
    }
  }

  /** Undefined on a worker that may not read the Secret. */
  async #credentialsIn(
    namespace: string,
    name: string,
    signal: AbortSignal,
  ): Promise<readonly RegistryCredential[] | undefined> {
    try {
      const stored = await this.#options.objects.get({ kind: "Secret", namespace, name }, { signal });
      return credentialsOf(stored && objectOf<Secret>(stored));
    } catch (error) {
      if (isFabricError(error, "ACCESS_SECRET_UNREADABLE")) return undefined;
      throw error;
    }
  }

  /** A spare copy must not get running pods evicted. Its size is unknown before the pull, so the margin is wide. */
  async #isShortOfSpace(): Promise<boolean> {
    const { capacityBytes, availableBytes } = await this.#options.stock.space();
    return (
      availableBytes < reserveOf(capacityBytes, this.#options.reserveBytes) + Math.min(2 ** 31, capacityBytes / 10)
    );
  }
}
