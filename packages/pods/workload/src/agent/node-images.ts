import type { ObjectCatalog, RuntimeResources } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import {
  imageRequestsAnnotation,
  imageRequestsOf,
  imageResultsAnnotation,
  imageResultsOf,
} from "../contract/image-requests.ts";
import { isSame } from "../helpers/canonical.ts";
import { objectOf, valueOf } from "../helpers/objects.ts";
import { retry, sleep, type TaskContext } from "../helpers/retry.ts";
import type { Node, NodeStatus } from "../types/core.ts";
import { ImageFetcher } from "./image-fetcher.ts";

const pollMs = 30_000;
/** The kubelet's limits. */
const maxImages = 50;
const maxNames = 5;

interface ImageReportOptions extends TaskContext {
  readonly objects: Pick<ObjectCatalog, "get" | "write">;
  readonly runtimes: readonly RuntimeResources[];
  readonly nodeName: string;
  readonly reserveBytes: number | undefined;
}

/** The largest first, in an order that does not depend on the runtime's. */
async function imagesOf(runtimes: readonly RuntimeResources[]): Promise<NonNullable<NodeStatus["images"]>> {
  const lists = await Promise.all(runtimes.map(async ({ storage }) => (await storage?.images?.()) ?? []));
  return lists
    .flat()
    .map(({ names, sizeBytes }) => ({ names: names.toSorted().slice(0, maxNames), sizeBytes }))
    .toSorted((one, other) => other.sizeBytes - one.sizeBytes || one.names.join().localeCompare(other.names.join()));
}

/** Keeps the Node's `status.images` up to date, and answers its requests for images. Writes only what has changed. */
export class NodeImages {
  readonly #options: ImageReportOptions;
  readonly #fetcher: ImageFetcher | undefined;
  /** The text of the latest requests. Undefined until the Node was seen. */
  #requests: string | undefined;
  #wake = new AbortController();

  constructor(options: ImageReportOptions) {
    this.#options = options;
    const stock = options.runtimes.find(({ storage }) => storage?.stock)?.storage?.stock;
    this.#fetcher = stock && new ImageFetcher({ ...options, stock, onResult: () => this.#wake.abort() });
    options.signal.addEventListener("abort", () => this.#wake.abort());
  }

  /** Takes each version of this node's Node. */
  observe(node: Node): void {
    const text = node.metadata.annotations?.[imageRequestsAnnotation] ?? "";
    if (text === this.#requests) return;
    this.#fetcher?.request(imageRequestsOf(node), this.#requests === undefined ? imageResultsOf(node) : new Map());
    this.#requests = text;
    this.#wake.abort();
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    const { runtimes, clock, signal } = this.#options;
    if (runtimes.every(({ storage }) => storage?.images === undefined)) return;
    let former: NodeStatus["images"];
    await retry("failed to report the node's images", this.#options, async () => {
      while (!signal.aborted) {
        this.#wake = new AbortController();
        const images = await imagesOf(runtimes);
        if (!isSame(images, former)) await this.#fetcher?.recheck();
        former = images;
        const largest = images.slice(0, maxImages);
        const results = this.#requests === undefined ? undefined : this.#fetcher?.results;
        await this.#write(largest, results);
        await sleep(pollMs, { clock, signal: this.#wake.signal });
      }
    });
  }

  async #write(images: NodeStatus["images"], results: ImageFetcher["results"] | undefined): Promise<void> {
    const { objects, nodeName: name, signal } = this.#options;
    const change: Parameters<typeof updateObject>[2] = (stored) => {
      if (stored === undefined) return "keep";
      const node = objectOf<Node>(stored);
      const annotations = { ...node.metadata.annotations, [imageResultsAnnotation]: JSON.stringify(results) };
      const metadata = results === undefined ? node.metadata : { ...node.metadata, annotations };
      if (isSame(node.status?.images ?? [], images) && isSame(node.metadata, metadata)) return "keep";
      return valueOf({ ...node, metadata, status: { ...node.status, images } } as Node);
    };
    await updateObject(objects, { kind: "Node", name }, change, { signal });
  }
}
