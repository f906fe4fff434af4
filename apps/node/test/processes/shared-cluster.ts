import { afterAll, afterEach, beforeAll, beforeEach } from "vitest";
import { judgeLogs, keepLogs, type Logs } from "./logs.ts";

export interface SharedCluster {
  readonly start: () => Promise<unknown>;
  /** Also called after a failed start. */
  readonly logs: () => Logs | Promise<Logs>;
  readonly stop: () => unknown;
}

/**
 * Runs one cluster for all tests of a suite. They build on each other, so the first failure skips the rest, and keeps the logs as they are then. A logged
 * defect fails the suite.
 */
export function sharesCluster({ start, logs, stop }: SharedCluster): void {
  let hasFailed = false;

  async function fail(): Promise<void> {
    if (hasFailed) return;
    hasFailed = true;
    keepLogs(await logs());
  }

  beforeAll(async () => {
    try {
      await start();
    } catch (error) {
      await fail().catch((cause: unknown) => console.error("the logs cannot be read:", cause));
      throw error;
    }
  });

  // `tools/count-reporter.ts` knows this note.
  beforeEach(({ skip }) => skip(hasFailed, "an earlier test has failed"));

  afterEach(({ task }) => (task.result?.state === "fail" ? fail() : undefined));

  afterAll(async () => {
    try {
      judgeLogs(await logs(), false);
    } finally {
      await stop();
    }
  });
}
