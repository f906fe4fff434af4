import type { NodeStatus } from "@revoada/host/client";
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
    const attempt = async (): Promise<unknown> => {
      await using node = await connectService(directory, signal);
      return await node.control.call("node.rejoin", { token }, { signal, timeoutMs: rejoinTimeoutMs });
    };
    // A forgotten node has shut its runtimes down.
    if ((await waitFor("the cluster", attempt, whileServiceWorks({ say, signal }))) === true)
      systemctl("/", "restart", unitName);
  };
  return [{ summary: "rejoin with the token, if the cluster has forgotten this machine; its data stays", run }];
}
