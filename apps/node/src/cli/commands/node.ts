import type { FormationCommand } from "@revoada/fabric";
import { CliValueError } from "../../errors.ts";
import type { CommandSpec } from "../command.ts";
import { orderSigned } from "../../operator/sign-off.ts";
import { clientFlags, durationFlag, onNode, show, withNode } from "./common.ts";
import { removalWarning } from "./credentials.ts";
import { keyFlag, signerOf } from "./operator-key.ts";
import { volumeWarning } from "./volume.ts";

/** `revoada leave`. */
export const leaveCommand: CommandSpec = {
  path: ["leave"],
  summary: "leave the cluster and stop the daemon",
  details: [
    "Local volumes stay on the machine: first give them to other nodes with revoada volume move.",
    "To stop a node temporarily, send its daemon SIGTERM instead.",
  ],
  flags: [
    { name: "timeout", value: "DURATION", summary: "how long to wait for the cluster (default: 60s)" },
    ...clientFlags,
  ],
  examples: [{ command: "revoada leave", meaning: "returns once the node is no longer a member" }],
  run: onNode(async (invocation, node) => {
    const timeoutMs = durationFlag(invocation, "timeout");
    const warning = (await removalWarning(invocation, node)) + (await volumeWarning(invocation, node));
    await node.leave(timeoutMs === undefined ? {} : { timeoutMs });
    show(invocation, { left: true }, () => "the node has left its cluster and stops\n");
    invocation.io.stderr.write(warning);
  }),
};

/** `revoada node remove`. */
export const nodeRemoveCommand: CommandSpec = {
  path: ["node", "remove"],
  summary: "remove a node permanently and ban its key",
  details: [
    "Its vote moves to another node first. If the node is still reachable, prefer revoada leave on that node.",
    "Run this on a master. If operator signatures are required, --key approves both the transfer of the vote",
    "and the removal.",
  ],
  arguments: [{ name: "NODE", required: true, completes: "node" }],
  flags: [
    { name: "timeout", value: "DURATION", summary: "how long to wait for its vote to move (default: 60s)" },
    keyFlag,
    ...clientFlags,
  ],
  examples: [{ command: "revoada node remove 4f1c9a20", meaning: "by name, id or unique id prefix" }],
  run: async (invocation) => {
    const [given = ""] = invocation.arguments;
    const timeoutMs = durationFlag(invocation, "timeout");
    const signer = await signerOf(invocation);
    return withNode(invocation, async (node) => {
      const id = (await node.status()).members.find(({ name }) => name === given)?.id ?? given;
      const warning = await removalWarning(invocation, node, id);
      const order = (): Promise<{ readonly removed: string; readonly mayStillRun?: boolean }> =>
        node.removeNode(given, timeoutMs === undefined ? {} : { timeoutMs });
      const isPart = ({ transitions }: Pick<FormationCommand, "transitions">): boolean =>
        transitions.every((step) => (step.verb === "quarantine" || step.verb === "remove") && step.node.startsWith(id));
      const { removed, mayStillRun } = await (signer === undefined
        ? order()
        : orderSigned(node, signer, order, isPart));
      show(invocation, { removed }, () => `node ${removed} was removed permanently\n`);
      invocation.io.stderr.write(warning);
      if (mayStillRun === true)
        invocation.io.stderr.write(
          "warning: it does not answer and may still run programs: switch it off, or run revoada reset on it\n",
        );
    });
  },
};

/** `revoada node restrict`. */
export const nodeRestrictCommand: CommandSpec = {
  path: ["node", "restrict"],
  summary: "limit workers and observers to what their own pods need",
  details: [
    "For nodes that joined with a worker or observer token under an earlier release, or with --full-rights: revoada status",
    "on a master lists them. Their programs keep running. Commands such as revoada apply are refused on them afterwards,",
    "and their static pods get no Secrets, ConfigMaps or tokens. To undo it, the node must join again. Run this on a master.",
  ],
  arguments: [{ name: "NODE", required: false, repeatable: true, completes: "node" }],
  flags: [{ name: "all", summary: "all nodes that joined with a worker or observer token" }, ...clientFlags],
  examples: [
    { command: "revoada node restrict --all", meaning: "after an upgrade" },
    { command: "revoada node restrict garage attic", meaning: "by name, id or unique id prefix" },
  ],
  run: (invocation) => {
    const isAll = invocation.has("all");
    if (isAll === invocation.arguments.length > 0)
      throw new CliValueError("name the nodes to restrict, or give --all instead");
    return withNode(invocation, async (node) => {
      const { restricted } = await node.restrictNodes(isAll ? "all" : invocation.arguments);
      const lines = restricted.map((name) => `node ${name} is restricted\n`).join("");
      show(invocation, { restricted }, () => lines || "no node joined with a worker or observer token\n");
    });
  },
};
