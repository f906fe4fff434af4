import type { NodeRights } from "@revoada/host/internal/service";
import { boundPods } from "@revoada/workload/rights";
import { kindsListedByNodes, nodePolicy, type PolicySources } from "./node-policy.ts";

/** The rights that follow from the pods of a node, for one run of this one. */
export function podRights(): NodeRights {
  const sources = Promise.withResolvers<PolicySources>();
  return {
    listableKinds: kindsListedByNodes,
    policy: (options) => nodePolicy({ ...options, sources: sources.promise }),
    start(context) {
      const uses = boundPods(context);
      sources.resolve({ uses, objects: context.objects });
      return uses;
    },
  };
}
