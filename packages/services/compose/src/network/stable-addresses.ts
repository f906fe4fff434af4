/** Addresses that outlast a service's pods, for programs that resolve a name only once. */
import { addressOfAnnotation, type Service as KubernetesService } from "@revoada/workload/internal/objects";
import { metadataOf, type Project, replicasOf, type Service } from "../project.ts";

/** Further replicas share these. The answer to a query then still fits into 512 bytes. */
const maxAddresses = 16;
/** The API wants a port. This is that of the discard protocol. */
const unusedPort = 9;

/** One for each replica, as Docker's DNS gives a record for each. */
export function stableAddressesOf(project: Project, owner: Service): readonly KubernetesService[] {
  const length = Math.min(Math.max(replicasOf(owner), 1), maxAddresses);
  return Array.from({ length }, (_, index) => ({
    apiVersion: "v1",
    kind: "Service",
    metadata: {
      ...metadataOf(project, `revoada-ip${index + 1}-${owner.objectName}`, owner),
      annotations: { [addressOfAnnotation]: owner.objectName },
    },
    spec: { ports: [{ name: "all", protocol: "TCP", port: unusedPort }] },
  }));
}
