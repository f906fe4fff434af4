import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import type { ApplyContext } from "@revoada/fabric";
import { expect, test } from "vitest";
import { all, history, replica } from "./space-replica.ts";
import { text } from "./support.ts";

/** Written by the last release with only the first format. The log has requests beyond its limits, an expiry, a compaction and a restore. */
const released = JSON.parse(
  gunzipSync(readFileSync(new URL("testdata/first-format-space.json.gz", import.meta.url))).toString(),
) as {
  readonly log: readonly { readonly command: string; readonly digest: string }[];
  readonly snapshot: string;
};
const entries = [
  { key: text("k".repeat(900)) },
  { key: text("large") },
  { key: text("lock"), lease: -7n, modRevision: 2 },
];

test("an earlier release's log gives its results and states, and the space then moves with its history", async () => {
  const { store, machine, space, clock } = replica({ hasFollower: false });
  for (const [at, { command, digest }] of released.log.entries()) {
    const context = { index: at + 1, term: 1, writable: true } as ApplyContext;
    const result = store.transact((transaction) => machine.apply(transaction, Buffer.from(command, "base64"), context));
    machine.committed();
    const hash = createHash("sha256").update(result);
    for (const tree of machine.trees) for (const { key, value } of store.range(tree)) hash.update(key).update(value);
    expect(hash.digest("hex"), `command ${at}`).toBe(digest);
  }
  await clock.advanceAsync(100);
  const { revision, historyBytes } = await space.status();
  expect(historyBytes).toBe(70);
  expect(await space.range(all)).toMatchObject({ entries });
  expect(await history(space, revision)).toMatchObject([{ events: [{ previous: { value: text("1") } }] }]);
});

test("an earlier release's snapshot restores keys and leases", async () => {
  const { front, space, clock } = replica();
  await clock.run(front.restore(ReadableStream.from([Buffer.from(released.snapshot, "base64")])));
  await clock.advanceAsync(100);
  expect(await space.status()).toMatchObject({ historyBytes: 0, leases: 1 });
  expect(await space.range(all)).toMatchObject({ entries });
  expect(await space.leaseKeys(-7n)).toEqual([text("lock")]);
});
