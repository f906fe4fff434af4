import type { Node } from "../types/core.ts";

/** Among the `runtimeHandlers` of a Node whose processes can run as their namespace's user. */
export const namespaceUsersHandler: string = "namespace-users";

/** True for a node of an earlier release that runs processes. It runs them as `nobody`, who cannot read the private files of another user. */
export function lacksNamespaceUsers({ status }: Node): boolean {
  const has = (handler: string): boolean => status?.runtimeHandlers?.some((one) => one?.name === handler) === true;
  return has("process") && !has(namespaceUsersHandler);
}
