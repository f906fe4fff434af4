/** Which nodes a change of a pod concerns. Every node watches all pods, so a replica works this out once for all of them. */
import type { CatalogEntry, CatalogEvent } from "@revoada/fabric";
import { resourceRange } from "@revoada/fabric/internal";
import type { ObjectCodec } from "@revoada/fabric/objects";
import type { Pod } from "../types/pod.ts";
import { contains, decodeEntry, type KeyRange } from "./scope.ts";

const pods = resourceRange({ group: "", kind: "Pod" });

type Audience = readonly unknown[] | "all";

const audiences = new WeakMap<CatalogEvent, Audience>();

export function isWithinPods({ start, end }: KeyRange): boolean {
  return contains(pods, start) && Buffer.compare(end, pods.end) <= 0;
}

function audienceOf(event: CatalogEvent, codec: ObjectCodec): Audience {
  if (!contains(pods, event.type === "put" ? event.entry.key : event.key)) return [];
  const versions: (CatalogEntry | undefined)[] = event.type === "put" ? [event.entry] : [];
  if (event.type === "delete" || event.entry.version > 1) versions.push(event.previous);
  const decoded = versions.map((entry): Partial<Pod> | undefined => entry && decodeEntry<Pod>(codec, entry));
  return decoded.some((pod) => pod?.metadata?.uid === undefined) ? "all" : decoded.map((pod) => pod?.spec?.nodeName);
}

/** False for anything but a pod, and for a pod that is known to be elsewhere before and after the change. `NodeReads` judges the rest. */
export function mayConcern(event: CatalogEvent, node: string, codec: ObjectCodec): boolean {
  let audience = audiences.get(event);
  if (audience === undefined) audiences.set(event, (audience = audienceOf(event, codec)));
  return audience === "all" || audience.includes(node);
}
