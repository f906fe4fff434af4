import { jsonObjectCodec, memoryCatalog, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { changedRef } from "@revoada/workload/controller";
import { expect, onTestFinished, test, vi } from "vitest";
import { KindFeed } from "../../src/store/feed.ts";

test("fast, stalled and late readers each get every change once and in order", async () => {
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const feed = new KindFeed(objects, { group: "", kind: "Lamp" }, virtualClock());
  const names = Array.from({ length: 900 }, (_, index) => `lamp-${index}`);
  const start = objects.revision();
  const read = async (stall?: Promise<void>) => {
    const seen = [];
    for await (const { changes } of feed.follow(start, new AbortController().signal)) {
      seen.push(...changes.map((change) => changedRef(change).name));
      if (seen.at(-1) === names.at(-1)) break;
      await stall;
    }
    return seen;
  };
  const resume = Promise.withResolvers<void>();
  const readers = [read(), read(resume.promise)];
  for (const [index, name] of names.entries()) {
    await objects.write({ writes: [{ type: "put", ref: { kind: "Lamp", name }, value: {} }] });
    await new Promise(setImmediate);
    if (index === 400) readers.push(read());
    if (index === 600) resume.resolve();
  }
  expect(await Promise.all(readers)).toEqual([names, names, names]);
});

/** A feed whose only reader has stopped reading, 900 changes behind. */
async function withStalledReader() {
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const watch = vi.spyOn(objects, "watch");
  const feed = new KindFeed(objects, { group: "", kind: "Lamp" }, virtualClock());
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const write = () => objects.write({ writes: [{ type: "put", ref: { kind: "Lamp", name: "a" }, value: {} }] });
  const follow = () => feed.follow(objects.revision(), stop.signal);
  const stalled = follow();
  await Promise.all([stalled.next(), write()]);
  for (let count = 0; count < 900; count++) await write();
  await new Promise(setImmediate);
  const countRest = async () => {
    let count = 0;
    for await (const { changes, revision } of stalled) {
      count += changes.length;
      if (revision === objects.revision()) break;
    }
    return count;
  };
  return { watch, write, follow, countRest };
}

test("the shared watch waits for its only reader instead of starting again", async () => {
  const { watch, countRest } = await withStalledReader();
  expect(await countRest()).toBe(900);
  expect(watch).toHaveBeenCalledTimes(1);
});

test("a new reader does not wait for the backlog of a stalled one, which still gets every change", async () => {
  const { watch, write, follow, countRest } = await withStalledReader();
  const [{ value }, { revision }] = await Promise.all([follow().next(), write()]);
  expect(value).toMatchObject({ revision, changes: { length: 1 } });
  expect(watch.mock.lastCall?.[1].fromRevision).toBe(revision);
  expect(await countRest()).toBe(901);
});

/** A feed with one reader for each `namespace/name` scope. `write` returns the scopes that got the write, with their number of changes. */
async function withScopedReaders(...scopes: string[]) {
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const clock = virtualClock();
  const feed = new KindFeed(objects, { group: "", kind: "Lamp" }, clock);
  const parse = (path: string) => ({ namespace: path.split("/")[0]!, name: path.split("/")[1]! });
  const received: string[] = [];
  const stops = scopes.map((scope) => {
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    void (async () => {
      for await (const { changes } of feed.follow(objects.revision(), stop.signal, parse(scope)))
        received.push(`${scope} ${changes.length}`);
    })();
    return stop;
  });
  const write = async (type: "put" | "delete", ...paths: string[]) => {
    await objects.write({ writes: paths.map((path) => ({ type, ref: { kind: "Lamp", ...parse(path) }, value: {} })) });
    for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate);
    return received.splice(0).toSorted();
  };
  // The first batch goes to all readers.
  await write("put", "other/other");
  return { clock, write, stops };
}

test("a batch reaches only the readers whose scope it changes, each once", async () => {
  const { write } = await withScopedReaders("/", "/x", "a/", "a/x", "a/y", "b/");
  expect(await write("put", "a/x")).toEqual(["/ 1", "/x 1", "a/ 1", "a/x 1"]);
  expect(await write("put", "/x")).toEqual(["/ 1", "/x 1"]);
  expect(await write("put", "a/y", "b/y", "b/z")).toEqual(["/ 3", "a/ 3", "a/y 3", "b/ 3"]);
  expect(await write("delete", "b/z")).toEqual(["/ 1", "b/ 1"]);
});

test("a reader without changes is woken only every 20 s", async () => {
  const { clock, write } = await withScopedReaders("quiet/");
  await clock.advanceAsync(19_000);
  expect(await write("put", "a/x")).toEqual([]);
  await clock.advanceAsync(1_000);
  expect(await write("put", "a/x")).toEqual(["quiet/ 1"]);
  expect(await write("put", "a/x")).toEqual([]);
});

test("a reader that leaves does not affect others of its scope or namespace", async () => {
  const { write, stops } = await withScopedReaders("a/x", "a/", "a/x");
  for (const stop of stops.slice(0, 2)) stop.abort();
  expect(await write("put", "a/x")).toEqual(["a/x 1"]);
});
