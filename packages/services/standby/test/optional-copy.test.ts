import { expect, test } from "vitest";
import { decide } from "../src/core/decide.ts";
import { tracksJobs } from "../src/core/jobs.ts";
import { noPool } from "../src/core/report.ts";
import { primary, recordWith, situation, standby } from "./situations.ts";

const required = { copies: 1, intervalMs: 10_000, maxLossMs: 0 };
const optional = { ...required, isCopyOptional: true };
const alone = (settings: typeof required) => recordWith({ settings, standbys: [] });

test("a volume that no other node can copy fails health only if its copy is required", () => {
  const now = situation({ a: primary(5), b: { ...noPool, refusal: "btrfs-progs is not installed" } });
  expect(decide(alone(optional), now).record.problems).toEqual([]);
  expect(decide(alone(required), now).record.problems).toMatchObject([{ failsHealth: true }]);
  expect([tracksJobs(alone(optional)), tracksJobs(alone(required))]).toEqual([false, true]);
});

test.each([{}, { fitsPods: false }, { fitsPods: false, foreignImage: "app:1" }])(
  "an optional copy is begun quietly on a node that joins with %o",
  (member) => {
    const { record } = decide(alone(optional), situation({ a: primary(5), b: noPool }, {}, { b: member }));
    expect(record).toMatchObject({ standbys: [{ node: "b" }], problems: [] });
  },
);

test("an optional copy that exists and is not updated fails health", () => {
  const now = situation({ a: primary(5), b: standby(5, { failure: "Read-only file system" }) });
  expect(decide(recordWith({ settings: optional }), now).record.problems).toMatchObject([{ failsHealth: true }]);
});
