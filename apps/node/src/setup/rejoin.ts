import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { FabricError, isFabricError } from "@revoada/fabric";
import { rejoin } from "@revoada/host/internal/methods";
import { shellWord } from "@revoada/utils";
import { systemctl, unitName } from "../service/install.ts";
import { connectService, whileServiceWorks } from "./service-start.ts";
import type { Step } from "./step.ts";
import { waitFor } from "./waiting.ts";

const rejoinTimeoutMs = 60_000;

/** For a machine that has joined before: hands the token to its service, unless that is in touch with the cluster. */
export function rejoinSteps(directory: string, token: string, status: NodeStatus | undefined): readonly Step[] {
  const hearsOthers = status?.members.some((member) => member.id !== status.id && member.status === "alive") === true;
  if (hearsOthers && status?.state !== "removed") return [];
  const run: Step["run"] = async ({ say, signal }) => {
    const attempt = async (): Promise<boolean> => {
      await using node = await connectService(directory, signal);
      return await rejoin.call(node.control, { token }, { signal, timeoutMs: rejoinTimeoutMs });
    };
    // A forgotten node has shut its runtimes down.
    if (await waitFor("the cluster", attempt, whileServiceWorks({ say, signal }))) systemctl("/", "restart", unitName);
  };
  return [{ summary: "rejoin with the token, if the cluster has forgotten this machine; its data stays", run }];
}

/**
 * The one way on, if a setup has failed because the node was removed. The service, the last line of its log and the cluster each report that under
 * another code, and with other advice.
 */
export function asRemoval(error: unknown, directory: string): FabricError | undefined {
  if (!isFabricError(error) || !error.message.includes("this node was removed")) return undefined;
  const reset = `systemctl stop revoada && revoada reset --data-dir ${shellWord(directory)}`;
  const message = `this node was removed from the cluster. It can join again after a reset, which keeps its volumes and its name. Run: ${reset}`;
  return new FabricError(error.code, message, { cause: error });
}
