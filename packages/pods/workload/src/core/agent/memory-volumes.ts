import { processAnnotation } from "../../contract/pod-marks.ts";
import { parseQuantity } from "../../helpers/quantity.ts";
import type { Container } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";
import type { Volume } from "../../types/volume.ts";
import type { PodFacts } from "./fields.ts";

/** True for the volumes that kubelet keeps on a tmpfs. */
export function belongsInMemory({ secret, projected, downwardAPI, emptyDir }: Volume): boolean {
  return (secret ?? projected ?? downwardAPI) !== undefined || emptyDir?.medium === "Memory";
}

/** As in kubelet, the least of a volume's `sizeLimit`, the pod's memory limit and the node's memory. */
export function memoryVolumeBytes({ emptyDir }: Volume, { pod: { spec }, allocatable }: PodFacts): number {
  const bytesOf = (quantity: string | number | undefined): number => parseQuantity(quantity) || Infinity;
  const limitOf = ({ resources }: Container): number => bytesOf(resources?.limits?.["memory"]);
  const { containers, initContainers = [] } = spec;
  const together = [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === "Always")];
  const podBytes = Math.max(
    together.reduce((sum, container) => sum + limitOf(container), 0),
    ...initContainers.map(limitOf),
  );
  return Math.min(bytesOf(emptyDir?.sizeLimit), podBytes, bytesOf(allocatable["memory"]), Number.MAX_SAFE_INTEGER);
}

/** The user that all containers of a pod name, if there is one. */
export function soleUserOf({ metadata, spec }: Pod): number | undefined {
  // The annotation can name another user.
  if (metadata.annotations?.[processAnnotation] !== undefined) return undefined;
  const users = [...(spec.initContainers ?? []), ...spec.containers].map(
    ({ securityContext }) => securityContext?.runAsUser ?? spec.securityContext?.runAsUser,
  );
  return users.every((user) => user === users[0]) ? users[0] : undefined;
}
