import { expect, test } from "vitest";
import { BufferPool } from "../src/store/buffer-pool.ts";
import { Memtable } from "../src/store/memtable.ts";

test("a released buffer is reused, and its old views are detached", () => {
  const pool = new BufferPool();
  const stale = new Uint8Array(pool.take(100)).fill(1);
  pool.release(stale.buffer);
  expect(stale.length).toBe(0);
  expect(new Uint8Array(pool.take(10))).toEqual(new Uint8Array(100).fill(1));
});

test("a spare that is too small is not returned", () => {
  const pool = new BufferPool();
  pool.release(new ArrayBuffer(10));
  expect(pool.take(20).byteLength).toBe(20);
});

test("at most two spares of bounded size are kept, and none after clear", () => {
  const pool = new BufferPool();
  for (const bytes of [9_000_000, 10, 20, 30]) pool.release(new ArrayBuffer(bytes));
  expect([1, 1, 1].map((bytes) => pool.take(bytes).byteLength)).toEqual([20, 10, 1]);
  pool.release(new ArrayBuffer(10));
  pool.clear();
  expect(pool.take(1).byteLength).toBe(1);
});

test("a memtable in a reused buffer ignores its old content", () => {
  const pool = new BufferPool();
  pool.release(new Uint8Array(1_048_576).fill(0x55).buffer);
  const table = new Memtable(pool, 0);
  table.put("large", Uint8Array.of(1), new Uint8Array(100_000));
  const entries = ["a", "ab", "abc", "abcd", "abcde"].map((text) => {
    const bytes = new TextEncoder().encode(text);
    return { key: bytes, value: bytes };
  });
  const before = table.snapshot();
  for (const { key, value } of entries.toReversed()) table.put("small", key, value);
  expect([...table.latest.tree("small")!.entries({})]).toEqual(entries);
  for (const { key, value } of entries) expect(table.latest.get("small", key)).toEqual(value);
  expect(before.get("small", entries[0]!.key)).toBeUndefined();
  expect(table.sizes()[1]!.bytes).toBeLessThan(1_000);
});
