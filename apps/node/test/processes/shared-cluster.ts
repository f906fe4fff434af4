import { afterAll, beforeAll, beforeEach } from "vitest";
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
  let hasStarted = false;
  let hasFailed = false;

  beforeAll(async () => {
    await start();
    hasStarted = true;
  });

  beforeEach(({ skip, onTestFailed }) => {
    // `tools/count-reporter.ts` knows this note.
    skip(hasFailed, "an earlier test has failed");
    // Unlike `afterEach`, this also sees a failure of the test's clean-ups.
    onTestFailed(async () => {
      hasFailed = true;
      keepLogs(await logs());
    });
  });

  afterAll(async () => {
    try {
      judgeLogs(await logs(), !hasStarted);
    } finally {
      await stop();
    }
  });
}
