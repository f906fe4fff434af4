import { localCatalog } from "@revoada/catalog";
import { type Catalog, FabricError } from "@revoada/fabric";
import { decodeSpaceRequest, encodeSpaceRequest } from "@revoada/fabric/internal";
import { keySpace } from "@revoada/fabric/key-space";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test, vi } from "vitest";
import { Watcher } from "../src/watcher.ts";
import { put, text } from "./support.ts";

const numbered = (count: number): string[] => Array.from({ length: count }, (_, index) => `key-${index}`);

/** A space with one watch for each key. `ask` sees the requests of the watches. */
async function watched(keys: readonly string[]) {
  const clock = virtualClock();
  const front = localCatalog({ clock });
  const stop = new AbortController();
  onTestFinished(() => {
    stop.abort();
    front.close();
  });
  const ask = vi.fn<NonNullable<Catalog["askSpace"]>>((...call) => front.askSpace!(...call));
  const space = keySpace({ askSpace: ask }, "one", clock);
  const seen: string[] = [];
  const watches = keys.map((key) => space.watch({ key: text(key), fromRevision: 2, signal: stop.signal }));
  const ended = Promise.allSettled(
    watches.map(async (watch, index) => {
      for await (const { type, revision } of watch) seen.push(`${keys[index]} ${type} ${revision}`);
    }),
  );
  await clock.advanceAsync(1);
  ask.mockClear();
  const writer = keySpace(front, "one", clock);
  async function write(key: string, value = text("1")): Promise<void> {
    await clock.run(writer.txn({ compare: [], then: [{ type: "put", key: text(key), value }], else: [] }));
    await clock.advanceAsync(1);
  }
  return { clock, front, ask, watches, seen, ended, stop, writer, write };
}

test("500 watches of a space send as many requests as one, while it is quiet and while other keys change", async () => {
  const requestsOf = async (count: number): Promise<number> => {
    const { clock, ask, seen, write } = await watched(numbered(count));
    await clock.advanceAsync(20_000);
    for (const key of ["key-1/", "other", "key-0"]) await write(key);
    expect(seen).toEqual(["key-0 events 4"]);
    return ask.mock.calls.length;
  };
  expect(await requestsOf(500)).toBe(await requestsOf(1));
});

test("watches of one key share the requests for their events and their progress", async () => {
  const { clock, ask, watches, seen, write } = await watched(numbered(100).fill("a"));
  await write("a");
  await write("b");
  for (const watch of watches) watch.requestProgress();
  await clock.advanceAsync(1);
  expect(seen).toEqual(["a events 2", "a progress 3"].flatMap((line) => watches.map(() => line)));
  expect(ask.mock.calls.length).toBeLessThan(10);
});

test("watches get their events from a replica that does not say which ranges were touched", async () => {
  const { front, ask, seen, write } = await watched(["a", "b"]);
  ask.mockImplementation((owner, bytes) => {
    const request = { ...decodeSpaceRequest(bytes), touchedAfter: undefined };
    return front.askSpace!(owner, encodeSpaceRequest(request));
  });
  for (const key of "cab") await write(key);
  expect(seen).toEqual(["a events 3", "b events 4"]);
});

test("watches miss nothing while no replica answers, and all end at an error that is final", async () => {
  const { clock, ask, seen, ended, write } = await watched(["a", "b"]);
  const lost = new FabricError("CATALOG_NO_REPLICA", "no replica answers", { retryable: true });
  for (let failure = 0; failure < 10; failure++) ask.mockRejectedValueOnce(lost);
  for (const key of "aba") await write(key);
  await clock.advanceAsync(3_000);
  expect(seen.toSorted()).toEqual(["a events 2", "a events 4", "b events 3"]);
  ask.mockRejectedValue(new Error("broken"));
  expect(await clock.run(ended)).toMatchObject([{ status: "rejected" }, { status: "rejected" }]);
});

test("a compaction right behind their events cancels neither busy nor idle watches", async () => {
  const { clock, seen, writer, write } = await watched(["a", "b"]);
  const putA = () => writer.txn({ compare: [], then: [{ type: "put", key: text("a"), value: text("1") }], else: [] });
  await write("other");
  await clock.run(Promise.all([putA(), putA(), writer.dropHistory?.(4, { physical: true })]));
  await write("b");
  expect(seen).toEqual(["a events 3", "a events 4", "b events 5"]);
});

test("a revision that exceeds a watch's memory ends it as compacted", async () => {
  const { clock, stop, writer, write } = await watched([]);
  for (const bytes of [4_000, 4_000, 5_000]) await write("a", new Uint8Array(bytes));
  const watch = writer.watch({ key: text("a"), fromRevision: 2, maxBytes: 5_000, signal: stop.signal });
  const batches = watch[Symbol.asyncIterator]();
  for (const [index, type] of ["events", "events", "compacted"].entries())
    expect((await clock.run(batches.next())).value).toMatchObject({ type, revision: index + 2 });
});

test("after the last watch of a space has ended, nothing is asked", async () => {
  const { clock, ask, stop, ended } = await watched(["a"]);
  stop.abort();
  await ended;
  await clock.advanceAsync(20_000);
  expect(ask).not.toHaveBeenCalled();
});

test("a commit does not visit the catalog's watchers of other keys, and they outlast its compaction", async () => {
  const { clock, front, stop } = await watched([]);
  const write = (key: string) => front.txn({ compare: [], then: [put(key, "1")], else: [] });
  const watches = numbered(100).map((key) => front.watch({ start: text(key), signal: stop.signal }));
  const [first] = watches.map((watch) => watch[Symbol.asyncIterator]().next());
  await write("other");
  using advance = vi.spyOn(Watcher.prototype, "advance");
  for (const key of ["key-1/", "other"]) await write(key);
  await clock.run(front.compact(front.revision()));
  const { revision } = await write("key-0");
  expect((await first)?.value).toMatchObject({ type: "events", revision });
  expect(advance).toHaveBeenCalledTimes(1);
});

test("a watcher of the catalog that needs progress only once a minute is not woken before", async () => {
  const { clock, front, stop } = await watched([]);
  const range = { start: text("a"), end: text("b") };
  const startMs = clock.monotonicMs();
  const watch = front.watch({ ...range, within: [range], progressMs: 60_000, signal: stop.signal });
  const next = watch[Symbol.asyncIterator]().next();
  const { revision } = await front.txn({ compare: [], then: [put("other", "1")], else: [] });
  expect((await clock.run(next, { withinMs: 61_000 })).value).toEqual({ type: "progress", revision });
  expect(clock.monotonicMs() - startMs).toBe(60_000);
});
