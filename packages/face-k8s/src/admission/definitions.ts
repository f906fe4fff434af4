import type { KubeObject } from "../api/object.ts";
import { StatusError } from "../api/status.ts";
import type { Freshness } from "../store/store.ts";
import type { WriteTarget } from "../write/writer.ts";
import type { AdmissionPlugin, FindContainer } from "./admission.ts";

/** Refuses new custom resources while their definition is terminating. */
export function definitionRule(find: FindContainer): AdmissionPlugin {
  const container = async (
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
    container,
    async validate({ target, operation }) {
      if (operation === "CREATE") await container(target, "any");
    },
  };
}
