import { objectCatalog } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { changedRef } from "@revoada/workload";
import { expect, test } from "vitest";
import { KindFeed } from "../../src/store/feed.ts";

test("fast, stalled and late readers each get every change once and in order", async () => {
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const feed = new KindFeed(objects, { group: "", kind: "Lamp" });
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
