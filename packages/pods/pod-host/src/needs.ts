import type { ClusterKeys } from "@revoada/access";
import type { ClusterAccess, ServiceHost } from "@revoada/fabric";

/** What `workloads()` needs of its node: beside the usual, it issues the tokens of pods and names floating addresses in certificates. */
export interface PodHostNeeds extends ServiceHost {
  readonly access: ClusterAccess &
    Pick<ClusterKeys, "serverCertificate" | "issuePodToken" | "isCurrentToken" | "shareNames" | "onChange">;
}
