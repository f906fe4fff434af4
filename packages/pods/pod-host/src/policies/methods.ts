import { type Command, defineCommand } from "@revoada/service-kit";

/** What `revoada network-policy` was given. */
export interface PolicyOrder {
  readonly mode: "enforced" | "paused";
  readonly dryRun?: boolean | undefined;
}

/** The order, and the policies that it affects, as `namespace/name`. */
export interface PolicyOutcome extends PolicyOrder {
  readonly policies: readonly string[];
}

/** The method behind `revoada network-policy enforce` and `pause`. */
export const networkPolicySet: Command<PolicyOrder, PolicyOutcome> = defineCommand<PolicyOrder, PolicyOutcome>({
  name: "networkPolicy.set",
  audit: ["mode"],
  restricted: "refuse",
  action: "enforce or pause NetworkPolicies",
  input: (v) => v.strictObject({ mode: v.picklist(["enforced", "paused"]), dryRun: v.optional(v.boolean()) }),
});
