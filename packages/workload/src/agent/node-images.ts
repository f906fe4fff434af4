import type { ObjectCatalog, RuntimeResources } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { isSame } from "../helpers/canonical.ts";
import { objectOf, valueOf } from "../helpers/objects.ts";
import { retry, sleep, type TaskContext } from "../helpers/retry.ts";
import type { Node, NodeStatus } from "../types/core.ts";

const pollMs = 30_000;
/** The wait for a Node that is not registered yet. */
const registrationPollMs = 1_000;
/** The kubelet's limits. */
const maxImages = 50;
const maxNames = 5;

interface ImageReportOptions extends TaskContext {
  readonly objects: Pick<ObjectCatalog, "get" | "write">;
  readonly runtimes: readonly RuntimeResources[];
  readonly nodeName: string;
}

/** The largest images, in an order that does not depend on the runtime's. */
async function imagesOf(runtimes: readonly RuntimeResources[]): Promise<NonNullable<NodeStatus["images"]>> {
  const lists = await Promise.all(runtimes.map(async ({ storage }) => (await storage?.images?.()) ?? []));
  return lists
    .flat()
    .map(({ names, sizeBytes }) => ({ names: names.toSorted().slice(0, maxNames), sizeBytes }))
    .toSorted((one, other) => other.sizeBytes - one.sizeBytes || one.names.join().localeCompare(other.names.join()))
    .slice(0, maxImages);
}

/** Keeps `status.images` of the Node up to date until the signal aborts. Writes only what has changed. */
export async function reportImages(options: ImageReportOptions): Promise<void> {
  const { objects, runtimes, nodeName: name, signal } = options;
  if (runtimes.every(({ storage }) => storage?.images === undefined)) return;
  await retry("failed to report the node's images", options, async () => {
    while (!signal.aborted) {
      const images = await imagesOf(runtimes);
      let isRegistered = false;
      const change: Parameters<typeof updateObject>[2] = (stored) => {
        const node = stored && objectOf<Node>(stored);
        isRegistered = node !== undefined;
        if (node === undefined || isSame(node.status?.images ?? [], images)) return "keep";
        return valueOf({ ...node, status: { ...node.status, images } } as Node);
      };
      await updateObject(objects, { kind: "Node", name }, change, { signal });
      await sleep(isRegistered ? pollMs : registrationPollMs, options);
    }
  });
}
