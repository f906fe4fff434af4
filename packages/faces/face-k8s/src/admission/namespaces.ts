import { textAt, type KubeObject } from "../api/object.ts";
import { forbiddenStatus, notFound } from "../api/status.ts";
import { resourceName } from "../kinds/kind.ts";
import type { Freshness } from "../store/store.ts";
import type { WriteTarget } from "../write/target.ts";
import type { AdmissionPlugin, FindParent } from "./admission.ts";

const protectedNamespaces = new Set(["default", "kube-system", "kube-public"]);

/** Refuses creations in missing or terminating namespaces, and the deletion of system namespaces. */
export function namespaceRule(find: FindParent): AdmissionPlugin {
  const parent = async (
    { kind, namespace, name, signal }: WriteTarget,
    freshness: Freshness,
  ): Promise<KubeObject | undefined> => {
    if (!kind.isNamespaced) return undefined;
    const found = await find(namespace, freshness, signal);
    if (found === undefined) throw notFound({ group: "", resource: "namespaces" }, namespace);
    if (textAt(found, "status", "phase") !== "Terminating" && found.metadata.deletionTimestamp === undefined)
      return found;
    throw forbiddenStatus(
      resourceName(kind),
      name,
      `unable to create new content in namespace ${namespace} because it is being terminated`,
      [
        {
          reason: "NamespaceTerminating",
          message: `namespace ${namespace} is being terminated`,
          field: "metadata.namespace",
        },
      ],
    );
  };
  return {
    // A create without further conditions can share a log entry with others.
    parent: (target, freshness) => (protectedNamespaces.has(target.namespace) ? undefined : parent(target, freshness)),
    async validate({ target, operation }) {
      const { kind, name, subresource } = target;
      if (operation === "DELETE" && kind.kind === "Namespace" && kind.group === "" && protectedNamespaces.has(name))
        throw forbiddenStatus(resourceName(kind), name, "this namespace may not be deleted");
      if (operation === "CREATE" && subresource === "") await parent(target, "any");
    },
  };
}
