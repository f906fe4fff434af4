import { existsSync } from "node:fs";
import { processRuntime } from "@revoada/workload/agent";
import { processDirectory } from "./pod-runner.ts";

/** Stops the processes of a node whose agent is not running, and their supervisor. Touches nothing if the node never had any. */
export async function stopProcesses(dataDirectory: string, graceMs: number): Promise<void> {
  const directory = processDirectory(dataDirectory);
  if (!existsSync(directory)) return;
  await using runtime = await processRuntime({ directory, address: "127.0.0.1" });
  await runtime.shutdown({ graceMs });
}
