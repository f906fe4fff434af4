import { existsSync } from "node:fs";
import { join } from "node:path";
import { clusterAllows, ignore } from "@revoada/utils";
import { processRuntime } from "@revoada/workload/agent";
import { defaultUserPolicy, openProcessRuntime } from "@revoada/workload/internal/agent";
import type { ProcessOptions } from "./options.ts";
import type { OpenedRuntime, RuntimeContext } from "./runtime-plugin.ts";

/** Stops the processes of a node whose agent is not running, and their supervisor. Touches nothing if the node never had any. */
export async function stopProcesses(dataDirectory: string, graceMs: number): Promise<void> {
  const directory = processDirectory(dataDirectory);
  if (!existsSync(directory)) return;
  await using runtime = await openProcessRuntime({ directory, address: "127.0.0.1" });
  await runtime.shutdown({ graceMs });
}

/** The directory of a node's process runtime. */
export function processDirectory(dataDirectory: string): string {
  return join(dataDirectory, "pods", "processes");
}

/** Connects to the node's supervisor, or starts it. */
export async function openProcesses(
  { ownUser = false, ids = [] }: ProcessOptions,
  context: RuntimeContext,
): Promise<OpenedRuntime> {
  const { directory, address, witness, clock, random, logger } = context;
  const searchPath = ownUser ? process.env["PATH"] : undefined;
  const runtime = await processRuntime({
    directory: processDirectory(directory),
    users: { allowNodeUser: ownUser, allowedIds: [...defaultUserPolicy.allowedIds, ...ids] },
    hasEarlierNodes: async () => !clusterAllows(context.nodes, "namespaceUsers"),
    ...(searchPath === undefined ? {} : { searchPath }),
    address,
    witness,
    clock,
    random,
    logger,
  });
  const unenforced = (await runtime.unenforced?.().catch(ignore("the detail is optional"))) ?? [];
  return {
    runtime,
    directories: [processDirectory(directory)],
    runsAsNodeUser: ownUser,
    detail: unenforced.join("; ") || undefined,
  };
}
