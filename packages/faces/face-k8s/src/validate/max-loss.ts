/** Warns of a class of standby volumes whose `maxLoss` rules out a failover after a power cut. The limit depends on the cluster's sessions. */
import { isFabricError } from "@revoada/fabric";
import { sessionTimings } from "@revoada/fabric/internal";
import {
  maxLossWarning,
  parseStandbySettings,
  standbyProvisioner,
  type StandbySettings,
} from "@revoada/workload/internal/objects";
import { type KubeObject, textAt } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";

export function isStandbyClass({ group, kind }: Kind, object: KubeObject): boolean {
  return group === "storage.k8s.io" && kind === "StorageClass" && textAt(object, "provisioner") === standbyProvisioner;
}

/** Undefined for invalid parameters, which an update may keep. */
function settingsOf(storageClass: KubeObject): StandbySettings | undefined {
  try {
    return parseStandbySettings(storageClass["parameters"]);
  } catch (error) {
    if (isFabricError(error, "FABRIC_INVALID_VALUE")) return undefined;
    throw error;
  }
}

/** Without `sessionTtlMs`, it assumes the default. */
export function maxLossWarnings(storageClass: KubeObject, sessionTtlMs: number | undefined): readonly string[] {
  const settings = settingsOf(storageClass);
  const warning = settings && maxLossWarning(settings, sessionTtlMs ?? sessionTimings().ttlMs);
  if (warning === undefined) return [];
  return [sessionTtlMs === undefined ? `with the default sessions, ${warning}` : warning];
}
