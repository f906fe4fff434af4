import { textAt, type KubeObject } from "../api/object.ts";
import { forbiddenStatus, notFound } from "../api/status.ts";
import { resourceName } from "../kinds/kind.ts";
import type { AdmissionPlugin } from "./admission.ts";

const protectedNamespaces = new Set(["default", "kube-system", "kube-public"]);

/** Refuses creations in missing or terminating namespaces, and the deletion of system namespaces. */
export function namespaceRule(find: (name: string) => Promise<KubeObject | undefined>): AdmissionPlugin {
  return {
    async validate({ target, operation, object }) {
      const { kind, namespace, name } = target;
      if (operation === "DELETE" && kind.kind === "Namespace" && kind.group === "" && protectedNamespaces.has(name))
        throw forbiddenStatus(resourceName(kind), name, "this namespace may not be deleted");
      if (operation !== "CREATE" || !kind.isNamespaced || target.subresource !== "") return;
      const found = await find(namespace);
      if (found === undefined) throw notFound({ group: "", resource: "namespaces" }, namespace);
      if (textAt(found, "status", "phase") !== "Terminating" && found.metadata.deletionTimestamp === undefined) return;
      throw forbiddenStatus(
        resourceName(kind),
        object?.metadata.name ?? name,
        `unable to create new content in namespace ${namespace} because it is being terminated`,
        [
          {
            reason: "NamespaceTerminating",
            message: `namespace ${namespace} is being terminated`,
            field: "metadata.namespace",
          },
        ],
      );
    },
  };
}
