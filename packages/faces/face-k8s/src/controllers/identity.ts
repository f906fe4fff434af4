import type { ServedFaceContext } from "@revoada/fabric";
import { timestamp } from "@revoada/workload/internal/objects";
import type { KubeObject } from "../api/object.ts";
import { randomUid } from "../write/random-names.ts";

/** Adds a uid and a creation time to an object that bypasses the write path. */
export function withIdentity(
  object: KubeObject,
  { clock, random }: Pick<ServedFaceContext, "clock" | "random">,
): KubeObject {
  return {
    ...object,
    metadata: { ...object.metadata, uid: randomUid(random), creationTimestamp: timestamp(clock.wallMs()) },
  };
}
