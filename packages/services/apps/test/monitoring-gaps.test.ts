import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test } from "vitest";
import { MonitoringGaps } from "../src/monitoring-gaps.ts";

function machine() {
  const directory = mkdtempSync(join(tmpdir(), "revoada-apps-"));
  const clock = virtualClock({ wallMs: Date.UTC(2027, 0, 1) });
  let status = { quorum: false, term: 1 };
  let listener = (): void => undefined;
  let end = new AbortController();
  onTestFinished(() => {
    end.abort();
    rmSync(directory, { recursive: true });
  });
  const onChange = (given: () => void) => ((listener = given), () => undefined);
  const cluster = { replica: () => ({ consensus: { status: () => status, onChange } }) };
  return {
    clock,
    boot() {
      end.abort();
      end = new AbortController();
      status = { ...status, quorum: false };
      return new MonitoringGaps({
        directory,
        clock,
        cluster: cluster as never,
        logger: silentLogger,
        signal: end.signal,
      });
    },
    set(quorum: boolean, term: number) {
      status = { quorum, term };
      listener();
    },
  };
}

test("an election is no gap, a minute without a quorum is, and a later leader knows of none", async () => {
  const { clock, boot, set } = machine();
  const gaps = boot();
  set(true, 1);
  set(false, 1);
  clock.advance(2_000);
  set(true, 2);
  expect(await gaps.beganMs()).toBeUndefined();
  const lostMs = clock.wallMs();
  set(false, 2);
  clock.advance(60_000);
  set(true, 3);
  expect(await gaps.beganMs()).toBe(lostMs);
  set(true, 4);
  expect(await gaps.beganMs()).toBeUndefined();
});

test("after a power cut, the gap began when the node last noted its quorum", async () => {
  const { clock, boot, set } = machine();
  const before = boot();
  set(true, 1);
  await before.mark();
  const markedMs = clock.wallMs();
  const after = boot();
  clock.advance(200_000);
  set(true, 2);
  expect(await after.beganMs()).toBe(markedMs);
});
