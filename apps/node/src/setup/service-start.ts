import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { isFabricError } from "@revoada/fabric";
import { connectNode, type NodeClient } from "../client.ts";
import { SetupUnfinishedError } from "../errors.ts";
import { whyNodeNotReady } from "../readiness.ts";
import { unitName } from "../service/install.ts";
import { outputOf, unitProperty } from "../service/system.ts";
import { isWorking, waitFor, type WaitOptions } from "./waiting.ts";

/** A node of a cluster that lacks machines has done all that it can: it waits for them. */
function awaitsOthers({ state, condition, awaits }: NodeStatus): boolean {
  return (state === "active" || state === "standby") && condition === "forming" && awaits !== undefined;
}

function lastWords(): string {
  const log = outputOf("journalctl", `_SYSTEMD_UNIT=${unitName}`, "--lines=1", "--output=cat");
  return log || "see journalctl -u revoada";
}

/** Waiting for the node counts its work as progress. */
export function whileServiceWorks(options: WaitOptions): WaitOptions {
  const pid = Number(unitProperty(unitName, "MainPID"));
  return { ...options, isBusy: () => isWorking(pid) };
}

/** One attempt to reach the service, for {@link waitFor}. */
export function connectService(directory: string, signal: AbortSignal): Promise<NodeClient> {
  return connectNode(directory, { signal }).catch((error: unknown) => {
    // On a machine that is slow enough, systemd does not answer either.
    const state = unitProperty(unitName, "SubState") ?? "running";
    if (state !== "running") throw new SetupUnfinishedError(`${unitName} has stopped: ${lastWords()}`);
    throw isFabricError(error, "NODE_UNREACHABLE")
      ? new Error("the service does not answer yet", { cause: error })
      : error;
  });
}

/** Waits for the service. If it exits, rejects with the end of its log. */
export function awaitService(directory: string, options: WaitOptions): Promise<NodeStatus> {
  const attempt = async (): Promise<NodeStatus> => {
    await using node = await connectService(directory, options.signal);
    const status = await node.status();
    const reason = awaitsOthers(status) ? undefined : whyNodeNotReady(status);
    if (reason !== undefined) throw new Error(reason);
    return status;
  };
  return waitFor("the node", attempt, options);
}
