import type { CommandSpec, Invocation } from "../command.ts";
import type { NodeClient } from "../../client.ts";
import { dataDirectoryFlag } from "../../config/settings.ts";
import { containerFlag, openPod, podArgument } from "../pods.ts";
import { durationFlag, namespaceFlag, numberFlag, onNode } from "./common.ts";

async function logs(invocation: Invocation, node: NodeClient): Promise<void> {
  const tailLines = numberFlag(invocation, "tail", { least: 0, most: 1_000_000_000 });
  const sinceMs = durationFlag(invocation, "since");
  const { stdout } = invocation.io;
  await using stream = await openPod(invocation, node, {
    verb: "logs",
    follow: invocation.has("follow"),
    previous: invocation.has("previous"),
    timestamps: invocation.has("timestamps"),
    ...(tailLines === undefined ? {} : { tailLines }),
    ...(sinceMs === undefined ? {} : { sinceMs: Date.now() - sinceMs }),
  });
  for await (const { channel, bytes } of stream.receive()) {
    if (channel !== "exit") stdout.write(bytes);
    await stdout.flushed?.();
  }
}

/** `revoada logs`. */
export const logsCommand: CommandSpec = {
  path: ["logs"],
  summary: "print the logs of a pod",
  arguments: [podArgument],
  flags: [
    namespaceFlag,
    containerFlag,
    { name: "follow", short: "f", summary: "stream new output" },
    { name: "previous", short: "p", summary: "print the logs of the previous run" },
    { name: "tail", value: "LINES", summary: "only the last lines" },
    { name: "since", value: "DURATION", summary: "only lines newer than this, such as 10m" },
    { name: "timestamps", summary: "with the time of each line" },
    dataDirectoryFlag,
  ],
  examples: [
    { command: "revoada logs web-0 -f --tail 20", meaning: "the last 20 lines, then new ones" },
    { command: "revoada logs deployment/web -c proxy", meaning: "of one pod of a deployment" },
  ],
  run: onNode(logs),
};
