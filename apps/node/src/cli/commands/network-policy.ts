import { networkPolicySet } from "@revoada/pod-host/internal/client";
import type { CommandSpec, Invocation } from "../command.ts";
import { clientFlags, show, withNode } from "./common.ts";

const outcomes = {
  enforced: { done: "NetworkPolicies are enforced", dry: "would enforce NetworkPolicies" },
  paused: { done: "NetworkPolicies are paused, so all traffic passes", dry: "would pause NetworkPolicies" },
};

const flags: CommandSpec["flags"] = [
  { name: "dry-run", summary: "list the policies and change nothing" },
  ...clientFlags,
];

function set(invocation: Invocation, mode: keyof typeof outcomes): ReturnType<CommandSpec["run"]> {
  return withNode(invocation, async (node) => {
    const dryRun = invocation.has("dry-run");
    const result = await networkPolicySet.call(node.control, { mode, dryRun }, { signal: invocation.io.signal });
    const { policies } = result;
    const headline = `${outcomes[mode][dryRun ? "dry" : "done"]}; the cluster has ${policies.length || "none"}`;
    show(invocation, result, () => [headline, ...policies.map((name) => `  ${name}`), ""].join("\n"));
  });
}

/** `revoada network-policy enforce` and `pause`. */
export const networkPolicyCommands: readonly CommandSpec[] = [
  {
    path: ["network-policy", "enforce"],
    summary: "enforce NetworkPolicies on all nodes",
    details: [
      "A new cluster enforces them. One that has policies from an earlier release waits for this command.",
      "Open connections that the policies do not allow stop at once.",
    ],
    flags,
    examples: [{ command: "revoada network-policy enforce --dry-run", meaning: "lists what would take effect" }],
    run: (invocation) => set(invocation, "enforced"),
  },
  {
    path: ["network-policy", "pause"],
    summary: "keep NetworkPolicies, but let all traffic pass",
    flags,
    examples: [{ command: "revoada network-policy pause", meaning: "while you correct a policy" }],
    run: (invocation) => set(invocation, "paused"),
  },
];
