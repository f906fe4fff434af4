import { setImmediate } from "node:timers/promises";
import { silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { messageOf } from "@revoada/utils";
import { expect, test } from "vitest";
import type { CommandContext } from "../src/commands/context.ts";
import { untilFilled } from "../src/commands/filling.ts";
import { noPool, type Report } from "../src/core/report.ts";
import { Peers } from "../src/peers.ts";
import { recordRef, recordValue } from "../src/records.ts";
import { recordWith } from "./situations.ts";

/** How a copy of two minutes ends. `reportAt` gives the primary's answer in a second, or undefined for none. */
async function outcome(reportAt: (second: number) => Report | undefined): Promise<string> {
  const clock = virtualClock();
  const startMs = clock.monotonicMs();
  const second = () => (clock.monotonicMs() - startMs) / 1000;
  const record = () => recordWith(second() < 120 ? { origin: { directory: "/data" } } : {});
  const host = {
    ...{ clock, logger: silentLogger, signal: new AbortController().signal, node: { name: record().primary } },
    objects: { get: async () => ({ ref: recordRef(record().id), value: recordValue(record()) }) },
  } as unknown as CommandContext;
  const peers = new Peers(host, async () => reportAt(second()) ?? new Promise<never>(() => undefined));
  const result: { text?: string } = {};
  untilFilled({ ...host, peers }, record()).then(
    () => (result.text = "filled"),
    (error: unknown) => (result.text = messageOf(error)),
  );
  while (result.text === undefined) {
    clock.advance(200);
    await setImmediate();
  }
  return result.text;
}

test("a conversion goes on although its primary is silent for 20 s of each 30", async () => {
  expect(await outcome((second) => (second % 30 < 20 ? undefined : noPool))).toBe("filled");
});

test("a conversion fails when its primary stays silent", async () => {
  expect(await outcome((second) => (second < 10 ? noPool : undefined))).toBe("node a does not answer");
});

test("a conversion fails with the cause that its primary reports", async () => {
  expect(await outcome(() => ({ ...noPool, failure: "the disk is full" }))).toBe("node a: the disk is full");
});
