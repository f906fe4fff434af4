import type { KubeObject } from "../api/object.ts";
import { StatusError } from "../api/status.ts";
import type { AdmissionPlugin } from "./admission.ts";

/** Refuses new custom resources while their definition is terminating. */
export function definitionRule(find: (name: string) => KubeObject | undefined): AdmissionPlugin {
  return {
    validate({ target, operation }) {
      const { custom } = target.kind;
      if (operation !== "CREATE" || custom === undefined) return;
      if (find(custom.definition)?.metadata.deletionTimestamp === undefined) return;
      const text = "create not allowed while custom resource definition is terminating";
      throw new StatusError(405, "MethodNotAllowed", text, {});
    },
  };
}
