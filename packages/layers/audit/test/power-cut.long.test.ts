import { readFileSync, statSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { place, put } from "./support.ts";

const sector = 512;

function zero(path: string, start: number, end: number): void {
  writeFileSync(path, readFileSync(path).fill(0, start, end));
}

/** Leaves a log open with `count` records that were written after the last sync. */
async function crash(log: ReturnType<typeof place>, count = 40) {
  const running = log.open();
  await running.flush();
  const path = log.files().at(-1)!;
  const synced = statSync(path).size;
  put(running, count);
  await running.flush();
  return { path, synced, size: statSync(path).size };
}

test.for<[string, (synced: number, size: number) => number]>([
  ["at the start of", (synced) => synced],
  ["amid", (synced) => synced + 3 * sector],
  ["just before the end of", (_, size) => size - sector - 5],
  ["at the end of", (_, size) => size - sector],
])("zeros %s unsynced records are a gap, and the others are kept, through three cuts", async ([, startOf]) => {
  const log = place();
  for (let cut = 1; cut <= 3; cut++) {
    const { path, synced, size } = await crash(log);
    zero(path, startOf(synced, size), startOf(synced, size) + sector);
    expect((await log.verify()).problems).toEqual([]);
  }
  await log.run(0);
  const verdict = await log.verify();
  expect(verdict.problems).toEqual([]);
  expect(verdict.gaps.map(({ code }) => code)).toEqual(Array(3).fill("unclean-stop"));
  expect(verdict.calls).toBeGreaterThanOrEqual(3 * 35);
});

test("hundreds of holes, and one longer than a read, are no change", async () => {
  const log = place();
  const { path, synced } = await crash(log, 2000);
  const bytes = readFileSync(path).fill(0, synced, synced + 135_000);
  for (let at = synced + 140_000; at + sector < bytes.length; at += 2 * sector) bytes.fill(0, at, at + sector);
  writeFileSync(path, bytes);
  await log.run(1);
  const { problems, unproven } = await log.verify();
  expect(problems).toEqual([]);
  expect(unproven.filter((text) => text.includes("power cut")).length).toBeGreaterThan(200);
});

test("a cut during a sync, which keeps the seal but not the page before it, is no change", async () => {
  const log = place();
  const running = log.open();
  await running.flush();
  const head = readFileSync(log.head);
  put(running, 40);
  await running[Symbol.asyncDispose]();
  writeFileSync(log.head, head);
  zero(log.files()[0]!, 4 * sector, 5 * sector);
  await log.run(0);
  expect(await log.verify()).toMatchObject({ problems: [], gaps: [{ code: "unclean-stop" }] });
});

test("a hole that begins a file verifies until that file has rotated away", async () => {
  const log = place(32 * 1024);
  const running = log.open();
  for (const count of [25, 10]) {
    put(running, count);
    await running.flush();
  }
  const path = log.files()[1]!;
  zero(path, 0, sector);
  const oldest = new Set<string>();
  for (let round = 0; round < 9; round++) {
    await log.run(20);
    oldest.add(log.files()[0]!);
    expect((await log.verify()).problems).toEqual([]);
  }
  expect(oldest).toContain(path);
});

test("zeros that reach from unsynced records over the last seal are a change, also after a restart", async () => {
  const log = place();
  await log.run(10);
  const { path, synced } = await crash(log);
  zero(path, synced - 3 * sector, synced + sector);
  expect((await log.verify()).problems.join()).toContain("overwritten with zeros");
  await log.run(0);
  expect((await log.verify()).problems.join()).toContain("overwritten with zeros");
});

test.for<[string, number]>([
  ["widened backwards", 3],
  ["widened forwards", 5],
  ["added", 9],
])("a hole that is %s after the restart is a change", async ([, index]) => {
  const log = place();
  const { path } = await crash(log);
  zero(path, 4 * sector, 5 * sector);
  await log.run(0);
  zero(path, index * sector, (index + 1) * sector);
  expect((await log.verify()).problems.join()).toContain("overwritten with zeros");
});

test("an anchor shows zeros that hide behind an older head", async () => {
  const log = place();
  await log.run(1);
  const head = readFileSync(log.head);
  await log.run(10);
  const anchors = [(await log.verify()).seal!.anchor];
  const path = log.files()[0]!;
  const { size } = statSync(path);
  await log.run(10);
  writeFileSync(log.head, head);
  zero(path, size - sector, size);
  expect((await log.verify({ anchors })).problems.join()).toContain("was synced, according to the anchor");
});
