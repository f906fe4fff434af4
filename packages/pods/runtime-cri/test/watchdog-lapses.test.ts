import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { Watchdog } from "../src/watchdog/watchdog.ts";

test("pauses are looked for while the session has lapsed and shortly after, but not while it is renewed in time", () => {
  const directory = mkdtempSync(join(tmpdir(), "watchdog-"));
  vi.useFakeTimers({ toFake: ["hrtime", "performance"] });
  onTestFinished(() => {
    vi.useRealTimers();
    rmSync(directory, { recursive: true });
  });
  const watchdog = new Watchdog(directory);
  const after = (durationMs: number): boolean => {
    vi.advanceTimersByTime(durationMs);
    return watchdog.mayHavePaused();
  };
  const renew = (): void => watchdog.extend(process.hrtime.bigint() + 60_000_000_000n);
  expect(after(0)).toBe(true);
  renew();
  expect([after(1_000), after(5_000)]).toEqual([true, false]);
  renew();
  expect([after(0), after(60_000)]).toEqual([false, true]);
  renew();
  expect(after(1_000)).toBe(true);
});
