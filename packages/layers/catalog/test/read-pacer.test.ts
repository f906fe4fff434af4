import { localCatalog } from "@revoada/catalog";
import type { Revision } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test } from "vitest";
import { everything, put, text } from "./support.ts";

/** A catalog with 40 values of 128 KiB, whose event loop turns when the test says so. */
async function start(stepMs = 1) {
  const callbacks: (() => void)[] = [];
  const clock = virtualClock();
  clock.nextTurn = (callback) => void callbacks.push(callback);
  let nowMs = 0;
  clock.monotonicMs = () => (nowMs += stepMs);
  const catalog = localCatalog({ clock });
  onTestFinished(() => catalog.close());
  for (let at = 0; at < 40; at++)
    await catalog.txn({ compare: [], then: [put(`k${at}`, "x".repeat(131_072))], else: [] });
  const turn = async () => {
    for (const callback of callbacks.splice(0)) callback();
    await new Promise(setImmediate);
  };
  return { catalog, turn };
}

test("concurrent ranges deliver a mebibyte per turn, in order, and a lookup does not wait for them", async () => {
  const { catalog, turn } = await start();
  const done: number[] = [];
  for (let at = 0; at < 5; at++) void catalog.range({ ...everything, limit: 4 }).then(() => done.push(at));
  await turn();
  expect((await catalog.range({ start: text("k1") })).entries).toHaveLength(1);
  expect(done).toEqual([0, 1]);
  await turn();
  expect(done).toEqual([0, 1, 2, 3]);
  await turn();
  expect(done).toEqual([0, 1, 2, 3, 4]);
});

test("with a clock that stands still, ranges need no turn", async () => {
  const { catalog } = await start(0);
  for (let at = 0; at < 5; at++) expect((await catalog.range({ ...everything, limit: 4 })).entries).toHaveLength(4);
});

test("watches of history whose consumers never wait share each turn, and get every revision", async () => {
  const { catalog, turn } = await start();
  const { signal } = new AbortController();
  const seen: number[][] = [[], []];
  const follow = async (revisions: number[]) => {
    for await (const { revision } of catalog.watch({ ...everything, fromRevision: 1 as Revision, signal }))
      revisions.push(revision);
  };
  for (const revisions of seen) void follow(revisions);
  await turn();
  expect(seen.map(({ length }) => length)).toEqual([5, 5]);
  for (let count = 0; count < 10; count++) await turn();
  const all = Array.from({ length: 40 }, (_, at) => at + 1);
  expect(seen).toEqual([all, all]);
});
