/** Verification and the reclaiming of room in one pool, which is faked. */
import { setImmediate } from "node:timers/promises";
import { silentLogger } from "@revoada/fabric";
import { expect, onTestFinished, test, vi } from "vitest";
import { mebibyte } from "../src/core/space.ts";
import { PoolLimit } from "../src/node/pool-limit.ts";
import { PrimarySpace } from "../src/node/primary-space.ts";
import { StandbySpace } from "../src/node/standby-space.ts";
import { Store } from "../src/node/store.ts";
import { Verifier } from "../src/node/verifier.ts";
import { readPrimary, type VerifyContext } from "../src/node/verify.ts";
import { recordWith } from "./situations.ts";

const gibibyte = 1_024 * mebibyte;
const minuteMs = 60_000;
const nothing = async () => undefined;

/** A claim of 1 GiB whose pool is mostly waste. `pass` moves the clock, and fires all timers. */
function wastefulPool({ pool = {}, inspector = {} } = {}) {
  const end = new AbortController();
  onTestFinished(() => end.abort());
  let nowMs = 0;
  const timers = new Set<() => void>();
  const schedule = (_: number, act: () => void) => {
    timers.add(act);
    return () => timers.delete(act);
  };
  const pass = async (spanMs: number) => {
    await setImmediate();
    nowMs += spanMs;
    for (const act of Array.from(timers)) if (timers.delete(act)) act();
    await setImmediate();
  };
  const space = {
    capacityBytes: 5 * gibibyte,
    usedBytes: 3 * gibibyte,
    freeBytes: 2 * gibibyte,
    pendingBytes: 0,
    metadataFreeBytes: gibibyte,
    spareBytes: 0,
  };
  const fake = {
    space: async () => space,
    usedBytes: async () => mebibyte,
    limit: nothing,
    reclaim: nothing,
    write: nothing,
    ...pool,
  };
  const context = {
    node: { clock: { monotonicMs: () => nowMs, wallMs: () => nowMs, schedule }, logger: silentLogger },
    store: new Store(fake as never, { state: { term: 2, snapshots: [] }, live: undefined, setAside: [] }),
    inspector: { sweep: nothing, errors: async () => ({ count: 0 }), ...inspector },
    record: () => recordWith({ since: 2 }),
    isBusy: () => true,
    signal: end.signal,
  } as unknown as VerifyContext;
  return { context, space, pass };
}

test("a former primary sheds its wasted blocks only after it has compared them", async () => {
  const { context } = wastefulPool();
  const space = new StandbySpace(context);
  await context.store.note({ verified: { atMs: 0, since: 1, errors: 0 } });
  expect(await space.prepare()).toBe(false);
  await context.store.note({ verified: { atMs: 0, since: 2, errors: 0 } });
  expect(await space.prepare()).toBe(true);
});

test("a compaction that keeps failing is tried ever more rarely", async () => {
  const next = vi.fn<() => Promise<never>>().mockRejectedValue(new Error("Input/output error"));
  const { context, pass } = wastefulPool({ pool: { compact: () => ({ [Symbol.asyncIterator]: () => ({ next }) }) } });
  const space = new PrimarySpace(context, () => false);
  for (let minute = 0; minute < 60; minute += 1) {
    await space.isShort();
    await pass(minuteMs);
  }
  expect(next).toHaveBeenCalledTimes(6);
});

test("a compaction that has failed on a full volume is tried again once files are deleted", async () => {
  const next = vi.fn<() => Promise<never>>().mockRejectedValue(new Error("No space left on device"));
  let fileBytes = gibibyte;
  const compact = () => ({ [Symbol.asyncIterator]: () => ({ next }) });
  const { context, pass } = wastefulPool({ pool: { compact, usedBytes: async () => fileBytes } });
  const space = new PrimarySpace(
    { ...context, node: { ...context.node, tellController: () => undefined } },
    () => false,
  );
  const look = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute += 1) {
      space.noteChange();
      await space.isShort();
      await pass(minuteMs);
    }
  };
  await look(40);
  next.mockClear();
  fileBytes = mebibyte;
  await look(3);
  expect(next).toHaveBeenCalledTimes(1);
});

test("copies that keep failing do not wait for one long scrub after another", async () => {
  const scrub = vi.fn<() => Promise<void>>();
  const { context, pass } = wastefulPool({ inspector: { scrub } });
  scrub.mockImplementation(() => pass(120 * minuteMs));
  const verifier = new Verifier();
  verifier.start(context);
  await verifier.examine();
  await verifier.examine();
  expect(scrub).toHaveBeenCalledTimes(1);
});

test("a primary that runs short gives up a verification before its snapshots", async () => {
  const clone = async () => ({ digests: () => [], [Symbol.asyncDispose]: nothing });
  const { context, space, pass } = wastefulPool({ inspector: { clone } });
  const reading = readPrimary({ ...context, isPrimary: true }, undefined, async (_, signal) => {
    await pass(1_000);
    space.freeBytes = 300 * mebibyte;
    await pass(1_000);
    signal.throwIfAborted();
  });
  await expect(reading).rejects.toThrow("too full to keep a snapshot");
});

test("a standby tells why its pool cannot grow until it has room again", async () => {
  const { context, space } = wastefulPool();
  const standby = new StandbySpace(context);
  space.freeBytes = gibibyte / 8;
  await standby.prepare();
  expect(standby.lackOfRoom).toBe("its disk is full");
  space.freeBytes = 2 * gibibyte;
  await standby.prepare();
  expect(standby.lackOfRoom).toBeUndefined();
});

test.each([
  ["are mostly empty, is balanced", 4 * gibibyte, 1],
  ["are full, is not balanced", 0, 0],
])("a pool without room for metadata or growth, whose block groups of data %s", async (_, freeInGroups, balances) => {
  const balance = vi.fn<() => Promise<void>>(nothing);
  const { context, space } = wastefulPool({ pool: { balance } });
  // This is what statfs(2) then says.
  Object.assign(space, { usedBytes: space.capacityBytes, freeBytes: 0 });
  Object.assign(space, { metadataFreeBytes: 4 * mebibyte, dataGroupsFreeBytes: freeInGroups });
  await new StandbySpace(context).reserve();
  expect(balance).toHaveBeenCalledTimes(balances);
});

test("the files of a volume do not inherit the room of a history that has gone", async () => {
  const limit = vi.fn<(bytes: number) => Promise<void>>(nothing);
  const { context, space } = wastefulPool({ pool: { limit } });
  const files = { measuredBytes: 0, mostBytes: 0 };
  const poolLimit = new PoolLimit(context);
  await poolLimit.forFiles(space as never, files);
  await poolLimit.forFiles(
    { ...space, usedBytes: 0, freeBytes: 5 * gibibyte, metadataFreeBytes: 5 * gibibyte } as never,
    files,
  );
  expect(limit.mock.calls.map(([bytes]) => bytes / mebibyte)).toEqual([4_864, 1_792]);
});

test("a standby begins no full copy that would not fit beside its present one", async () => {
  const { context } = wastefulPool();
  const offer = () => ({ chunks: ReadableStream.from([]), fileBytes: 3 * gibibyte, usedBytes: 3 * gibibyte });
  const take = (isFull: boolean) => Array.fromAsync(new StandbySpace(context).guard(offer(), isFull) ?? []);
  await expect(take(true)).rejects.toMatchObject({ code: "VOLUME_REFUSED" });
  await expect(take(false)).resolves.toEqual([]);
});
