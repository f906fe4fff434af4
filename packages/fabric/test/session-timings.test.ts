import { parseStrategy, prescribedDatacenter, prescribedHomelab, proveLiveness } from "@revoada/fabric";
import { expect, test } from "vitest";
import { sessionTimings } from "../src/declaration/session-timings.ts";

const prove = (sessions: object, base = prescribedHomelab()) =>
  proveLiveness(parseStrategy({ ...base, sessions }, "strategy"));

test("the times of stop and kill follow the length of the session", () => {
  expect(sessionTimings()).toEqual({ stopMs: 7_000, killMs: 8_500, ttlMs: 10_000, restartMs: 30_000 });
  expect(sessionTimings(prove({ ttlMs: 40_000 }).sessions)).toMatchObject({ stopMs: 28_000, killMs: 34_000 });
});

test.each([{}, { stopMs: 5_000, killMs: 7_000, ttlMs: 10_000 }, { ttlMs: 4_000 }, { restartMs: 0 }])(
  "%j is accepted",
  (sessions) => expect(prove(sessions).sessions).toEqual(sessions),
);

test.each([
  [{ killMs: 9_500 }, "sessions.killMs (9500) must be at least 1000 below sessions.ttlMs (10000)"],
  [{ ttlMs: 60_000, killMs: 58_000 }, "at least 6000 below"],
  [{ stopMs: 9_000 }, "sessions.stopMs (9000) must not be above sessions.killMs (8500)"],
  [{ stopMs: 2_000 }, "must be at least 2300, two renewals and an election"],
  [{ ttlMs: 61_000 }, "sessions.ttlMs is 61000, expected a whole number from 0 to 60000"],
  [{ restartMs: -1 }, "sessions.restartMs is -1"],
  [{ ttl: 20_000 }, "strategy.sessions.ttl"],
])("%j is refused with the reason", (sessions, reason) => expect(() => prove(sessions)).toThrow(reason));

test("a session must outlast the election of its own strategy", () => {
  expect(() => prove({ stopMs: 4_000 }, prescribedDatacenter())).toThrow("must be at least 5000");
});
