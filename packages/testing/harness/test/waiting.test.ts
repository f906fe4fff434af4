import { atMost, eventually, until } from "@revoada/harness";
import { expect, test } from "vitest";

const fails = (): never => {
  throw new Error("refused");
};

test("until takes any answer but undefined and false", async () => {
  const answers = [undefined, false, 0];
  expect(await until("an answer", () => answers.shift(), { intervalMs: 0 })).toBe(0);
});

test("an error ends a wait, unless it retries errors, and then the last one is the cause", async () => {
  await expect(until("a daemon", fails)).rejects.toThrow(/^refused$/);
  await expect(until("a daemon", fails, { withinMs: 0, retriesErrors: true })).rejects.toMatchObject({
    message: "waited 0 ms for a daemon (refused)",
    cause: { message: "refused" },
  });
});

test("a signal ends a wait that retries errors", async () => {
  const signal = AbortSignal.abort(new Error("interrupted"));
  await expect(until("a daemon", fails, { retriesErrors: true, signal })).rejects.toThrow("interrupted");
});

test("eventually takes any result, and rejects with the last error", async () => {
  expect(await eventually(() => false)).toBe(false);
  await expect(eventually(fails, { withinMs: 0 })).rejects.toThrow(/^refused$/);
});

test("atMost asks once if it has no time, and resolves without an answer", async () => {
  let count = 0;
  expect(await atMost(() => (count += 1) > 1, { withinMs: 0 })).toBeUndefined();
  expect(count).toBe(1);
});
