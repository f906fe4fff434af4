import type { ConfigMap, KubernetesObject } from "@revoada/workload/objects";
import { parseTexts } from "../../record.ts";

/** The place of each volume, as a record has it. */
export function placesIn(record: KubernetesObject | undefined): ReadonlyMap<string, string> {
  return parseTexts((record as ConfigMap | undefined)?.data?.["places"]);
}
