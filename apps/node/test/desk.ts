import { join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { onTestFinished } from "vitest";
import { commands } from "../src/cli/commands.ts";
import { runCli } from "../src/cli/run.ts";
import type { NodeConfig } from "../src/config/node-config.ts";
import { type RunningNode, startNode } from "../src/daemon/daemon.ts";
import { captureIo, temporaryDirectory, type CaptureOptions } from "./helpers.ts";

export interface Done {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface Desk {
  readonly folder: string;
  readonly node: RunningNode;
  run(line: string | readonly string[], options?: CaptureOptions): Promise<Done>;
}

/**
 * A private node and a working directory for commands. Cleanup is registered with `release`, by default for the end of
 * the test.
 */
export async function desk(
  config: Partial<NodeConfig> = {},
  release: (undo: () => void | Promise<void>) => void = onTestFinished,
  logger = silentLogger,
): Promise<Desk> {
  const folder = temporaryDirectory(release);
  const node = await startNode({
    config: {
      dataDir: join(folder, "data"),
      bootstrap: true,
      topology: "solo",
      strategy: "solo",
      listen: "127.0.0.1:0",
      adminListen: "127.0.0.1:0",
      zone: "default",
      logLevel: "silent",
      ...config,
    },
    logger,
    signal: new AbortController().signal,
  });
  release(() => node.stop());
  const environment = { REVOADA_DATA_DIR: join(folder, "data") };
  const run: Desk["run"] = async (line, options = {}) => {
    const io = captureIo({ environment, workingDirectory: folder, ...options });
    const code = await runCli(typeof line === "string" ? line.split(" ") : line, commands, io);
    return { code, out: io.out(), err: io.err() };
  };
  // A cluster of one is formed within its first tick.
  while (node.status().mode !== "read-write") await run("status");
  return { folder, node, run };
}
