import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { RequestQueue } from "../src/supervisor/request-queue.ts";

async function turnsOf(isSessionOpen: boolean) {
  const queue = new RequestQueue(() => isSessionOpen);
  const begun: string[] = [];
  for (const verb of ["list", "start", "start", "stop", "start", "session"] as const)
    queue.add(verb, () => begun.push(verb));
  const turns: string[] = [];
  for (; begun.length > 0; await setImmediate()) turns.push(begun.splice(0).join(" "));
  return turns;
}

test("starts take one turn each, and only a renewal overtakes them", async () => {
  expect(await turnsOf(true)).toEqual(["list start session", "start", "stop start"]);
});

test("after the session has ended, a new one waits for the starts that came before it", async () => {
  expect(await turnsOf(false)).toEqual(["list start", "start", "stop start", "session"]);
});
