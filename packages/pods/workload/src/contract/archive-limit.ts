import { parseQuantity } from "../helpers/quantity.ts";
import type { PersistentVolume } from "../types/storage.ts";
import { limitBytesOf, noLimitBytes, standbyIdOf } from "./standby-volume.ts";

const limitAnnotation = "revoada.dev/max-archive-size";
const gibibyte = 2 ** 30;
/** Nothing holds a local volume to its capacity, and many outgrow it. */
const capacityFactor = 10;

/**
 * How many bytes a node with a worker token may send as the archive of a volume, and what to say if it sends more. The limit rests on fields that
 * the node cannot choose: it could lie about any size that it measures.
 */
export function archiveLimitOf(volume: PersistentVolume): {
  readonly bytes: number;
  readonly refusal: string;
} {
  const { metadata, spec } = volume;
  const given = metadata.annotations?.[limitAnnotation];
  const remedy = `run: kubectl annotate --overwrite pv ${metadata.name} ${limitAnnotation}=SIZE`;
  const limitBytes = standbyIdOf(volume) === undefined ? noLimitBytes : limitBytesOf(volume);
  // A volume without a limit has only its request to go by, as a local one has.
  const capacity = limitBytes < noLimitBytes ? limitBytes : (parseQuantity(spec?.capacity?.["storage"] ?? "0") ?? 0);
  const bytes = given === undefined ? capacityFactor * Math.max(gibibyte, capacity) : parseQuantity(given);
  if (bytes === undefined) return { bytes: 0, refusal: `${JSON.stringify(given)} is no size such as 50Gi; ${remedy}` };
  const size = given ?? `${Math.ceil(bytes / gibibyte)}Gi`;
  return { bytes, refusal: `a worker may send at most ${size} for this volume; ${remedy}` };
}
