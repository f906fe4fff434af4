import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { isFabricError } from "@revoada/fabric";
import { until } from "@revoada/harness";
import { expect } from "vitest";
import { connectNode, type NodeClient } from "../../src/client.ts";
import { type Finished, revoada } from "./cli.ts";
import { readLog } from "./logs.ts";

/** A daemon as a test sees it: through its data directory and its log, in whatever namespace it runs. */
export class TestNode {
  readonly directory: string;
  readonly logFile: string;

  constructor(directory: string, logFile: string) {
    this.directory = directory;
    this.logFile = logFile;
  }

  /** Throws if the daemon is known to have exited, so that no wait for it lasts until the deadline. */
  checkRunning(): void {}

  log(): string {
    return readLog(this.logFile);
  }

  async ask<T>(work: (node: NodeClient) => Promise<T>): Promise<T> {
    await using node = await connectNode(this.directory);
    return await work(node);
  }

  /** Waits until the daemon answers. */
  status(): Promise<NodeStatus> {
    return this.until(() => true);
  }

  /** Waits until the daemon's status satisfies `fits`. To wait for a usable cluster, call {@link untilReady}. */
  until(fits: (status: NodeStatus) => boolean): Promise<NodeStatus> {
    let last = "none";
    const look = async (): Promise<NodeStatus | undefined> => {
      this.checkRunning();
      const status = await this.ask((node) => node.status()).catch((error: unknown) => {
        if (!isFabricError(error)) throw error;
        last = error.message;
        return undefined;
      });
      if (status === undefined || fits(status)) return status;
      const { condition, reason, consensus, faces, members } = status;
      last = JSON.stringify({ condition, reason, consensus, faces, members });
      return undefined;
    };
    return until(() => `${this.directory} to reach a status; the last: ${last}`, look);
  }

  /** Waits until the log matches. */
  async said(words: RegExp): Promise<void> {
    await until(`${this.directory} to say ${words}`, () => words.test(this.log()));
  }

  /** Runs a command on this node, and checks its exit code. */
  async run(line: string | readonly string[], code = 0): Promise<Finished> {
    const words = typeof line === "string" ? line.split(" ") : line;
    const finished = await revoada(...words, "--data-dir", this.directory);
    expect(finished.code, `revoada ${words.join(" ")}: ${finished.err}${finished.out}`).toBe(code);
    return finished;
  }
}

/** The one meaning of ready: `revoada wait` succeeds on each of these nodes, and counts at least as many. */
export async function untilReady(
  ...nodes: readonly (Pick<TestNode, "directory"> & Partial<Pick<TestNode, "checkRunning">>)[]
): Promise<void> {
  for (const { directory } of nodes) {
    let reason = "";
    const wait = async (): Promise<boolean> => {
      for (const node of nodes) node.checkRunning?.();
      const flags = ["--nodes", String(nodes.length), "--timeout", "2s", "--data-dir", directory];
      const { code, err } = await revoada("wait", ...flags);
      reason = err;
      return code === 0;
    };
    await until(() => `${directory} to be ready: ${reason}`, wait);
  }
}

/** For a topology that has a role for every node. One that joins after the first three is ready as a standby, a moment before it gets its role. */
export async function untilAllActive(...nodes: readonly TestNode[]): Promise<void> {
  for (const node of nodes)
    await node.until(({ members }) => members.filter(({ state }) => state === "active").length === nodes.length);
  await untilReady(...nodes);
}
