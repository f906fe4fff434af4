import { planLeave, planRemoval, removeGone } from "@revoada/builtin-services/internal/methods";
import { FabricError, type FormationCommand, isFabricError } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { Command } from "@revoada/service-kit";
import type { NodeClient } from "../../client.ts";
import { CliValueError } from "../../errors.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { orderSigned } from "../../operator/sign-off.ts";
import { confirmLoss, type Destruction, hasConsent, renderDestruction, yesFlag } from "../losses.ts";
import { lostByRemoval, lostWith, restoreText, unknownLoss } from "../node-losses.ts";
import { afterChangeWaitMs, askRisks, renderRisks } from "../risk-report.ts";
import { clientFlags, durationFlag, onNode, show, withNode } from "./common.ts";
import { removalWarning } from "./credentials.ts";
import { keyFlag, signerOf } from "./operator-key.ts";

const defaultTimeoutMs = 60_000;
/** How much longer than the daemon the command waits. */
const marginMs = 15_000;
const lossFlags: readonly FlagSpec[] = [{ name: "dry-run", summary: "only say what would be lost" }, yesFlag];

/** Undefined if the daemon cannot tell, which must not keep a node in its cluster. */
async function askPlan<Question, Plan>(
  invocation: Invocation,
  node: NodeClient,
  command: Command<Question, Plan>,
  question: Question,
): Promise<Plan | undefined> {
  const { signal, stderr } = invocation.io;
  try {
    return await command.call(node.control, question, { signal, timeoutMs: marginMs });
  } catch (error) {
    if (!isFabricError(error) || !error.retryable || invocation.has("dry-run") || invocation.has("gone")) throw error;
    stderr.write(`warning: cannot tell which volumes are lost: ${error.message}\n`);
    return undefined;
  }
}

/** Rejects if a vote would be lost. Leaving and removal first move the node's seat as a quarantine does, which has a dry run. */
async function checkSeat(node: NodeClient, id: string, code: string): Promise<void> {
  const { condition, members } = await node.status();
  const member = members.find((one) => one.id === id);
  if (condition === "no-quorum" || member?.replica !== "voter" || member.status !== "alive") return;
  try {
    await node.propose({ verb: "quarantine", node: id, dryRun: true });
  } catch (error) {
    if (isFabricError(error, "CLUSTER_SHIFT_REFUSED")) throw new FabricError(code, error.message, { cause: error });
    // Such as a node that is in quarantine already. That does not stop the real command.
    if (!isFabricError(error)) throw error;
  }
}

/** A refusal comes before the question. */
function willAsk(invocation: Invocation, { losses }: Destruction): boolean {
  return losses.length > 0 && !hasConsent(invocation);
}

async function checkRemoval(node: NodeClient, id: string): Promise<void> {
  if (id === (await node.status()).id)
    throw new FabricError("CLUSTER_REMOVE_REFUSED", "a node does not remove itself: it leaves, or another removes it");
  await checkSeat(node, id, "CLUSTER_REMOVE_REFUSED");
}

/** `revoada leave`. */
export const leaveCommand: CommandSpec = {
  path: ["leave"],
  summary: "leave the cluster and stop the daemon",
  details: [
    "Local volumes stay on the machine: first give them to other nodes with revoada volume move. The command lists",
    "those that are left, with the age of their last backup, and asks before it goes on.",
    "To stop a node temporarily, send its daemon SIGTERM instead.",
  ],
  flags: [
    ...lossFlags,
    { name: "timeout", value: "DURATION", summary: "how long to wait for the cluster (default: 60s)" },
    ...clientFlags,
  ],
  examples: [{ command: "revoada leave", meaning: "returns once the node is no longer a member" }],
  run: onNode(async (invocation, node) => {
    const timeoutMs = durationFlag(invocation, "timeout");
    const plan = await askPlan(invocation, node, planLeave, undefined);
    const volumes = plan?.volumes ?? [];
    const lost = plan === undefined ? unknownLoss("this machine") : lostWith("this machine", volumes, true);
    // The node cannot ask once it has left.
    const nextLoss = await askRisks(node, { waitMs: afterChangeWaitMs, afterLeave: true }, invocation.io.signal);
    if (invocation.has("dry-run")) {
      const losses = renderDestruction(lost) || "this machine has no local volumes\n";
      show(invocation, { volumes, nextLoss }, (paint) => losses + renderRisks(nextLoss, paint));
      return checkSeat(node, (await node.status()).id, "CLUSTER_LEAVE_REFUSED");
    }
    if (willAsk(invocation, lost)) await checkSeat(node, (await node.status()).id, "CLUSTER_LEAVE_REFUSED");
    await confirmLoss(invocation, lost, "Leave anyway?");
    const warning = await removalWarning(invocation, node);
    await node.leave(timeoutMs === undefined ? {} : { timeoutMs });
    show(
      invocation,
      { left: true, nextLoss },
      (paint) => `the node has left its cluster and stops\n${renderRisks(nextLoss, paint)}`,
    );
    invocation.io.stderr.write(warning);
  }),
};

async function removeNode(
  invocation: Invocation,
  node: NodeClient,
  timeoutMs: number,
  signer: Awaited<ReturnType<typeof signerOf>>,
): Promise<void> {
  const [given = ""] = invocation.arguments;
  const { stderr, signal } = invocation.io;
  const isGone = invocation.has("gone");
  const plan = await askPlan(invocation, node, planRemoval, { node: given, gone: isGone });
  const id = plan?.id ?? (await node.status()).members.find(({ name }) => name === given)?.id ?? given;
  const label = plan?.name ?? given;
  const lost = plan === undefined ? unknownLoss(`node ${label}`) : lostByRemoval(`node ${label}`, plan, isGone);
  if (invocation.has("dry-run")) {
    show(invocation, { ...plan }, () => renderDestruction(lost) || "no volume is lost\n");
    return checkRemoval(node, id);
  }
  if (willAsk(invocation, lost)) await checkRemoval(node, id);
  const ifGone = "A machine that still runs can corrupt data. Is it switched off for good?";
  await confirmLoss(invocation, lost, isGone ? ifGone : "Remove it anyway?");
  const warning = await removalWarning(invocation, node, id);
  const order = async (): Promise<{ readonly removed: string; readonly mayStillRun?: boolean }> => {
    // A signed order is repeated after its approval, when the name is free already.
    if (!isGone) return node.removeNode(signer === undefined ? given : id, { timeoutMs });
    const target = { id: plan?.id, name: plan?.name, timeoutMs };
    await removeGone.call(node.control, target, { signal, timeoutMs: timeoutMs + marginMs });
    return { removed: id };
  };
  const isPart = ({ transitions }: Pick<FormationCommand, "transitions">): boolean =>
    transitions.every((step) => (step.verb === "quarantine" || step.verb === "remove") && step.node.startsWith(id));
  const { removed, mayStillRun } = await (signer === undefined ? order() : orderSigned(node, signer, order, isPart));
  const keepsSeat = (await node.status()).members.some((one) => one.id === removed && one.replica === "voter");
  show(
    invocation,
    { removed, ...(keepsSeat && { keepsSeat }) },
    () => `node ${isGone ? label : removed} was removed permanently\n`,
  );
  if (keepsSeat)
    stderr.write(
      `warning: no node can take the vote of ${shortId(removed)}, so the cluster tolerates one failure less: join another machine\n`,
    );
  stderr.write(warning);
  if (mayStillRun === true)
    stderr.write(
      `warning: it may still run programs, so some may wait. Once its machine is off, run: revoada node remove ${label} --gone\n`,
    );
  if (plan?.isAlive === false) stderr.write(restoreText(plan.volumes));
}

/** `revoada node remove`. */
export const nodeRemoveCommand: CommandSpec = {
  path: ["node", "remove"],
  summary: "remove a node permanently and ban its key",
  details: [
    "First lists the volumes that are lost with it, and the age of their last backup. If the node is still reachable,",
    "prefer revoada leave on that node. Its vote moves to another node; that of a dead one waits for the next to join.",
    "Run this on a master. If operator signatures are required, --key approves both the transfer of the vote",
    "and the removal.",
  ],
  arguments: [{ name: "NODE", required: true, completes: "node" }],
  flags: [
    { name: "gone", summary: "its machine is off for good: also free all its programs and attached volumes" },
    ...lossFlags,
    { name: "timeout", value: "DURATION", summary: "how long to wait for its vote to move (default: 60s)" },
    keyFlag,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada node remove attic --gone", meaning: "a machine has died" },
    { command: "revoada node remove 4f1c9a20", meaning: "by name, id or unique id prefix" },
  ],
  run: async (invocation) => {
    const timeoutMs = durationFlag(invocation, "timeout") ?? defaultTimeoutMs;
    const signer = await signerOf(invocation);
    return withNode(invocation, (node) => removeNode(invocation, node, timeoutMs, signer));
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
