import type { KubeObject } from "../api/object.ts";
import { StatusError } from "../api/status.ts";
import type { Freshness } from "../store/store.ts";
import type { WriteTarget } from "../write/target.ts";
import type { AdmissionPlugin, FindParent } from "./admission.ts";

/** Refuses new custom resources while their definition is terminating. */
export function definitionRule(find: FindParent): AdmissionPlugin {
  const parent = async (
    { kind: { custom }, signal }: WriteTarget,
    freshness: Freshness,
  ): Promise<KubeObject | undefined> => {
    if (custom === undefined) return undefined;
    const definition = await find(custom.definition, freshness, signal);
    if (definition !== undefined && definition.metadata.deletionTimestamp === undefined) return definition;
    const text = "create not allowed while custom resource definition is terminating";
    throw new StatusError(405, "MethodNotAllowed", text, {});
  };
  return {
    parent,
    async validate({ target, operation }) {
      if (operation === "CREATE") await parent(target, "any");
    },
  };
}
