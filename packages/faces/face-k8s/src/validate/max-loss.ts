/** Warns of a class or claim of standby volumes whose `maxLoss` rules out a failover after a power cut. The limit depends on the cluster's sessions. */
import { isFabricError } from "@revoada/fabric";
import { sessionTimings } from "@revoada/fabric/internal";
import {
  adjustedParameters,
  maxLossAnnotation,
  maxLossWarning,
  parseStandbySettings,
  standbyProvisioner,
  type StandbySettings,
} from "@revoada/workload/internal/objects";
import { type KubeObject, textAt, typed } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";

/** True for a class of standby volumes, and for a claim that sets its own `maxLoss`. */
export function maySetMaxLoss({ group, kind }: Kind, object: KubeObject): boolean {
  if (group === "" && kind === "PersistentVolumeClaim") return maxLossAnnotation in (object.metadata.annotations ?? {});
  return group === "storage.k8s.io" && kind === "StorageClass" && textAt(object, "provisioner") === standbyProvisioner;
}

/** Undefined for invalid parameters, which an update may keep. */
function settingsOf(object: KubeObject): StandbySettings | undefined {
  try {
    const isClass = "provisioner" in object;
    return parseStandbySettings(
      isClass ? object["parameters"] : adjustedParameters({ adjustable: "true" }, typed(object)),
    );
  } catch (error) {
    if (isFabricError(error, "FABRIC_INVALID_VALUE")) return undefined;
    throw error;
  }
}

/** Without `sessionTtlMs`, it assumes the default. */
export function maxLossWarnings(object: KubeObject, sessionTtlMs: number | undefined): readonly string[] {
  const settings = settingsOf(object);
  const warning = settings && maxLossWarning(settings, sessionTtlMs ?? sessionTimings().ttlMs);
  if (warning === undefined) return [];
  return [sessionTtlMs === undefined ? `with the default sessions, ${warning}` : warning];
}
