import { expect, test } from "vitest";
import { BufferPool } from "../src/store/buffer-pool.ts";

test("a released buffer is reused zeroed, and its old views are detached", () => {
  const pool = new BufferPool();
  const stale = new Uint8Array(pool.take(100)).fill(1, 0, 60);
  pool.release(stale.buffer, 60);
  expect(stale.length).toBe(0);
  expect(new Uint8Array(pool.take(10))).toEqual(new Uint8Array(100));
});

test("a spare that is too small is not returned", () => {
  const pool = new BufferPool();
  pool.release(new ArrayBuffer(10), 0);
  expect(pool.take(20).byteLength).toBe(20);
});

test("at most two spares of bounded size are kept, and none after clear", () => {
  const pool = new BufferPool();
  for (const bytes of [9_000_000, 10, 20, 30]) pool.release(new ArrayBuffer(bytes), 0);
  expect([1, 1, 1].map((bytes) => pool.take(bytes).byteLength)).toEqual([20, 10, 1]);
  pool.release(new ArrayBuffer(10), 0);
  pool.clear();
  expect(pool.take(1).byteLength).toBe(1);
});
