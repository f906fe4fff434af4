/**
 * The Kubernetes API over the cluster's catalog.
 *
 * @packageDocumentation
 */
import type { ServedFace, ServedFaceSettings } from "@revoada/fabric";
import { kubernetesFace } from "./face.ts";
import { parseSettings } from "./settings.ts";

export { FeedBehindError, StatusError } from "./errors.ts";

/** Creates the face from an entry of `faces:`. Throws `FABRIC_INVALID_VALUE`. */
export function servedFace(settings: ServedFaceSettings): ServedFace {
  return kubernetesFace(parseSettings(settings));
}
