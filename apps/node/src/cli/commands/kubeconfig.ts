import type { CommandSpec } from "../command.ts";
import { clientFlags, durationFlag, onNode, show } from "./common.ts";

/** `revoada kubeconfig`. */
export const kubeconfigCommand: CommandSpec = {
  path: ["kubeconfig"],
  printsSecrets: true,
  summary: "print a kubeconfig with a new token",
  details: [
    "Needs a node that serves the Kubernetes API: revoada up --face kubernetes. The file has a context for each of them. The one in use has the",
    "floating address, if there is one. The file gives the rights of its user and groups: those of an administrator by default.",
    "revoada credential list shows its token, and revoada credential revoke ends it.",
  ],
  flags: [
    { name: "user", value: "NAME", summary: "the user name in the token (default: admin)" },
    {
      name: "group",
      value: "NAME",
      summary: "a group of the user; repeatable (default: system:masters, unless --user is given)",
      repeatable: true,
    },
    { name: "ttl", value: "DURATION", summary: "how long the token is valid (default: 8760h)" },
    ...clientFlags,
  ],
  examples: [
    {
      command: "revoada kubeconfig > kubeconfig && kubectl --kubeconfig kubeconfig get nodes",
      meaning: "as administrator",
    },
    {
      command: "revoada kubeconfig --user anna --group developers --ttl 720h",
      meaning: "limited by that user's RBAC roles",
    },
  ],
  run: onNode(async (invocation, node) => {
    const user = invocation.value("user");
    const ttlMs = durationFlag(invocation, "ttl");
    const given = invocation.values("group");
    const groups = given.length > 0 || user !== undefined ? given : undefined;
    const kubeconfig = await node.kubeconfig({
      ...(user === undefined ? {} : { user }),
      ...(groups === undefined ? {} : { groups }),
      ...(ttlMs === undefined ? {} : { ttlMs }),
    });
    show(invocation, { kubeconfig }, () => kubeconfig);
  }),
};
