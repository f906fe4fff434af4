import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { FabricError, isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import type { Node } from "@revoada/workload/internal/objects";
import { isAccessDenied, type NodeClient } from "../../client.ts";
import { expectedMembers, whyFormationNotReady, whyNodeNotReady, whyNodesNotReady } from "../../readiness.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { counted } from "../output.ts";
import { listAll, valueOf } from "../stored-resources.ts";
import {
  clientFlags,
  connectDaemon,
  daemonDirectoryOf,
  durationFlag,
  numberFlag,
  outputOf,
  pause,
  show,
} from "./common.ts";

const defaultTimeout = { text: "5m", ms: 300_000 };
/** Node's timers hold no more than about 24 days. */
const longestTimeoutMs = 2 ** 31 - 1;
const pollMs = 100;
/** A cluster that is ready by then prints nothing but the result. */
const quietMs = 2_000;

function notReady(reason: string, retryable = true): FabricError {
  return new FabricError("NODE_NOT_READY", reason, { retryable });
}

async function readyStatus(node: NodeClient): Promise<NodeStatus> {
  const status = await node.status();
  if (status.state === "removed") throw notReady("this node was removed from the cluster", false);
  const reason = whyNodeNotReady(status) ?? whyFormationNotReady(status);
  if (reason !== undefined) throw notReady(reason);
  return status;
}

async function check(invocation: Invocation, count: number, signal: AbortSignal): Promise<NodeStatus> {
  await using node = await connectDaemon(invocation, signal);
  const before = await readyStatus(node);
  // This read needs the leader and a quorum, so it also finds a lost quorum that gossip has not noticed.
  const options = { format: "json", signal } as const;
  const { items } = await listAll(node.face, { kind: "Node" }, options, (one) => valueOf(one) as unknown as Node);
  const status = await readyStatus(node);
  // A replica shows new voters once it has appended their entry, which a majority may still lack.
  const isCommitted = status.replica === "none" || status.consensus.commitIndex >= before.consensus.lastIndex;
  if (!isCommitted || status.formation.generation !== before.formation.generation)
    throw notReady("the latest changes are not committed yet");
  const reason = whyNodesNotReady(status, items, count);
  if (reason !== undefined) throw notReady(reason);
  return status;
}

/** Waiting mends neither missing rights, nor a removal, nor a bug. */
function isLasting(error: unknown): boolean {
  return !isFabricError(error) || isAccessDenied(error) || (error.code === "NODE_NOT_READY" && !error.retryable);
}

async function waitUntilReady(invocation: Invocation): Promise<NodeStatus> {
  const { io } = invocation;
  const count = numberFlag(invocation, "nodes", { least: 1, most: 100_000 }) ?? 1;
  const timeoutMs = Math.min(durationFlag(invocation, "timeout") ?? defaultTimeout.ms, longestTimeoutMs);
  const signal = AbortSignal.any([io.signal, AbortSignal.timeout(timeoutMs)]);
  let reason = `the node in ${daemonDirectoryOf(invocation)} does not answer`;
  let said = { reason: "", atMs: performance.now() };
  while (!signal.aborted) {
    try {
      // Which directory is the default depends on which one exists, and the daemon may not have made it yet.
      return await check(invocation, count, signal);
    } catch (error) {
      if (signal.aborted) break;
      if (isLasting(error)) throw error;
      reason = messageOf(error);
    }
    if (reason !== said.reason && performance.now() - said.atMs >= quietMs && outputOf(invocation) === undefined) {
      io.stderr.write(`waiting: ${reason}\n`);
      said = { reason, atMs: performance.now() };
    }
    await pause(pollMs, io.signal);
  }
  io.signal.throwIfAborted();
  throw notReady(
    `not ready after ${invocation.value("timeout") ?? defaultTimeout.text}: ${reason}. For more, run: revoada health`,
  );
}

/** `revoada wait`. */
export const waitCommand: CommandSpec = {
  path: ["wait"],
  summary: "wait until the cluster is ready; exits with 1 and the reason after the timeout",
  details: [
    "Ready means: the voters are as declared and alive, this node's faces serve and its runtimes run, and every live node can take pods.",
    "The daemon need not have started yet. A node that has not joined, or is dead and has no vote, counts only with --nodes.",
    "Your own cordons and taints are not waited for. Nor are programs: for those, use kubectl wait or kubectl rollout status.",
  ],
  flags: [
    { name: "nodes", value: "COUNT", summary: "wait until at least this many nodes are ready" },
    { name: "timeout", value: "DURATION", summary: `how long to wait (default: ${defaultTimeout.text})` },
    ...clientFlags,
  ],
  examples: [
    { command: "revoada wait && revoada apply -f app.yaml", meaning: "in a script, after starting a node" },
    { command: "revoada wait --nodes 5 --timeout 10m", meaning: "until five machines have joined" },
  ],
  run: async (invocation) => {
    const status = await waitUntilReady(invocation);
    const nodes = expectedMembers(status).length;
    const voters = status.members.filter(({ replica }) => replica === "voter").length;
    const faces = status.faces.filter(({ state }) => state === "serving").map((face) => face.name ?? face.package);
    const serving = faces.length === 0 ? "" : `; this node serves ${faces.join(", ")}`;
    const text = `ready: ${counted(nodes, "node")}, ${counted(voters, "voter")}${serving}\n`;
    show(invocation, { nodes, voters, faces }, () => text);
  },
};
