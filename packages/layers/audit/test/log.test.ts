import { open as openFile } from "node:fs/promises";
import { type AuditSink, openAuditLog, ringSink, verifyAuditLines } from "@revoada/audit";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test, vi } from "vitest";
import type { AuditQuery } from "../src/query.ts";
import { key, place, put } from "./support.ts";

function inMemory(before: () => unknown = () => undefined, maxBytes = 2 ** 26) {
  const clock = virtualClock();
  const ring = ringSink({ maxBytes });
  const sink: AuditSink = { ...ring, append: (batch) => Promise.resolve(before()).then(() => ring.append(batch)) };
  const log = openAuditLog({ sink, key, clock });
  return { clock, ring, log, verify: () => verifyAuditLines(ring.read().toReversed(), { keys: [key.id] }) };
}

test("records are stored within 100 ms and sealed within 10 s, and an idle log writes nothing", async () => {
  const { clock, ring, log, verify } = inMemory();
  put(log, 2);
  await clock.advanceAsync(100);
  expect(ring.read()).toHaveLength(3);
  await clock.advanceAsync(9900);
  expect(await verify()).toMatchObject({ ok: true, seal: { kind: "interval", anchor: log.status().anchor } });
  await clock.advanceAsync(3_600_000);
  expect(ring.read()).toHaveLength(4);
});

test.for(["throws", "hangs"])("while the sink %s, calls wait or are counted in a gap", async (fault) => {
  const repair = Promise.withResolvers<void>();
  let isBroken = true;
  const { clock, log, verify } = inMemory(() => {
    if (isBroken && fault === "throws") throw new Error("no space");
    return repair.promise;
  });
  for (let count = 0; count < 9000; count++)
    log.auditor("shop").record({ verb: "put", resource: "x".repeat(1000), outcome: "ok" });
  await clock.advanceAsync(11_000);
  const { lost, error } = log.status();
  expect([lost > 0, error]).toEqual([true, fault === "throws" ? "no space" : "the sink does not answer"]);
  isBroken = false;
  repair.resolve();
  await clock.advanceAsync(2000);
  expect(await verify()).toMatchObject({ ok: true, calls: 9000 - lost, gaps: [{ code: "overflow", lost }] });
  expect(log.status().error).toBeUndefined();
});

test("a sink that hangs holds up the close for 3 s", async () => {
  const { clock, log } = inMemory(() => new Promise(() => undefined));
  const startMs = clock.monotonicMs();
  await clock.run(Promise.resolve(log[Symbol.asyncDispose]()));
  expect(clock.monotonicMs() - startMs).toBe(3000);
});

test("a write that a full disk cut short is repeated without a trace", async () => {
  const { open, verify, head } = place();
  const clock = virtualClock();
  const log = open({ clock });
  await log.flush();
  await using file = await openFile(head);
  const append = vi.spyOn(Object.getPrototypeOf(file) as typeof file, "appendFile");
  onTestFinished(() => append.mockRestore());
  append.mockImplementationOnce(async function (this: typeof file, bytes) {
    await this.write((bytes as Buffer).subarray(0, 250));
    throw new Error("ENOSPC");
  });
  put(log, 3);
  clock.advance(100);
  await expect.poll(() => log.status().error, { timeout: 10_000 }).toBe("ENOSPC");
  clock.advance(1000);
  await log[Symbol.asyncDispose]();
  expect(await verify()).toMatchObject({ ok: true, calls: 3, gaps: [] });
});

test("a flood of unauthenticated calls is counted, and keeps no other call out", async () => {
  const { clock, log, verify } = inMemory();
  for (let count = 0; count < 5000; count++) log.auditor("shop").record({ verb: "get", outcome: "unauthenticated" });
  log.auditor("shop").record({ verb: "get", resource: ',"outcome":"unauthenticated"', outcome: "ok" });
  await clock.advanceAsync(10_000);
  expect(await verify()).toMatchObject({ calls: 1001, gaps: [{ code: "unauthenticated-flood", lost: 4000 }] });
});

test("a ring keeps the newest records", async () => {
  const { log, ring, verify } = inMemory(undefined, 4096);
  put(log, 100);
  await log[Symbol.asyncDispose]();
  expect(ring.read().join("").length).toBeLessThanOrEqual(4096);
  expect(await verify()).toMatchObject({ ok: true, lastSeq: 102 });
});

test("control characters, tokens, long texts and unknown fields do not reach the sink", async () => {
  const { log, ring } = inMemory();
  const resource = `a rvd1${"A".repeat(90)} eyJ${"a".repeat(20)}.eyJb.c`;
  const event = {
    caller: 'a"\n\u001B\u009B\u202E',
    verb: "v".repeat(999),
    resource,
    body: "hidden",
    bytes: Number.NaN,
  };
  log.auditor("shop").record({ ...event, outcome: "ok" });
  await log.flush();
  expect(JSON.parse(ring.read()[0]!)).toEqual({
    ...{ seq: 2, time: expect.any(String), face: "shop", outcome: "ok", prev: expect.any(String) },
    caller: 'a"\\u{a}\\u{1b}\\u{9b}\\u{202e}',
    verb: `${"v".repeat(255)}…`,
    resource: "a [credential] [credential]",
  });
});

test("a search finds the newest matches across files, and every gap in its time", async () => {
  const { open, run } = place(2 ** 20);
  const clock = virtualClock();
  await run(1500);
  await using log = open({ clock });
  await log.flush();
  clock.advance(50);
  log.auditor("bank").record({ caller: "bert", as: "carl", verb: "Delete", resource: "loan", outcome: "denied" });
  const found = async (query: AuditQuery) => (await log.search(query)).map(({ resource, code }) => resource ?? code);
  expect(await found({ caller: "anna", limit: 2000 })).toEqual(Array.from({ length: 1500 }, (_, at) => `café/${at}`));
  expect(await found({ limit: 2 })).toEqual(["café/1499", "loan"]);
  log.gap("test");
  const sinceMs = clock.wallMs();
  for (const query of [
    { caller: "carl" },
    { face: "bank" },
    { verb: "delete" },
    { resource: "oa" },
    { outcome: "denied" as const },
    { sinceMs },
  ])
    expect(await found(query)).toEqual(["loan", "test"]);
  expect(await found({ untilMs: sinceMs - 1, limit: 1 })).toEqual(["café/1499"]);
  await expect(found({ limit: 0 })).rejects.toThrow("query.limit");
});
