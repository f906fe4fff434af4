import type { BackupStatus } from "@revoada/backup/internal";
import { backupsKey } from "@revoada/backup/internal/service";
import type { ServiceHost } from "@revoada/fabric";
import type { CoreStatus } from "@revoada/host/internal/service";
import { type NetworkPolicyReport, programsKey, type RuntimeReport } from "@revoada/pod-host/internal/keys";

/** The result of `status`. Field names are stable. */
export interface NodeStatus extends CoreStatus {
  /** What runs the programs of pods here; empty where the settings switch on nothing. */
  readonly runtimes: readonly RuntimeReport[];
  /** Absent without `workloads()`. */
  readonly networkPolicies?: NetworkPolicyReport | undefined;
  /** On the masters of a cluster that uses backups. */
  readonly backup?: BackupStatus | undefined;
}

/** The fields that pods and backups add to the status of the host. */
export function featureStatus(service: ServiceHost["service"]): Omit<NodeStatus, keyof CoreStatus> {
  const programs = service(programsKey);
  const networkPolicies = programs?.networkPolicies?.();
  const backup = service(backupsKey)?.status();
  return {
    runtimes: programs?.reports() ?? [],
    ...(networkPolicies && { networkPolicies }),
    ...(backup && { backup }),
  };
}
