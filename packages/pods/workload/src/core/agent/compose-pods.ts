import type { Pod } from "../../types/pod.ts";

/** That of `@revoada/compose`. Unlike the project's label, the pods of `run` have it too. */
const serviceLabel = "compose.revoada.dev/service";

/** Such a pod gets Docker's defaults from its node, whichever release has written its template. */
export function isComposePod({ metadata }: Pod): boolean {
  return metadata.labels?.[serviceLabel] !== undefined;
}

/** False for a Compose service, whose app would take itself to be in Kubernetes, unless it has been edited to use the API or the links. */
export function getsServiceVariables(pod: Pod): boolean {
  const { automountServiceAccountToken, enableServiceLinks } = pod.spec;
  return !isComposePod(pod) || automountServiceAccountToken !== false || enableServiceLinks !== false;
}
