import { catalog, catalogMachine, memoryStore } from "@revoada/catalog";
import type { ApplyContext, CatalogOperation, DiskRoom, MachineStore, Term } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { privateKey, resourceKey } from "@revoada/fabric/objects";
import { describe, expect, onTestFinished, test } from "vitest";
import { put, remove, text } from "./support.ts";

const mebibyte = 1_048_576;
const large = "x".repeat(mebibyte / 2);

function setUp(store: MachineStore = memoryStore()) {
  const room = { level: "ok" as DiskRoom["level"], reserveBytes: 8 * mebibyte, burstBytes: mebibyte };
  const clock = virtualClock();
  const machine = catalogMachine();
  const context = { index: 1, term: 1 as Term, timeMs: 0, writable: true } as ApplyContext;
  const front = catalog({
    machine,
    store,
    clock,
    diskRoom: () => room,
    readBarrier: async () => {},
    async propose(command) {
      const result = store.transact((transaction) => machine.apply(transaction, command, context));
      machine.committed();
      return result;
    },
  });
  onTestFinished(() => front.close());
  const write = (...then: CatalogOperation[]): Promise<string> =>
    front.txn({ compare: [], then, else: [] }).then(
      () => "done",
      (error: { code: string }) => error.code,
    );
  const storedBytes = (): number =>
    [...store.range("catalog/0/history")].reduce((sum, { value }) => sum + value.length, 0);
  return { room, clock, store, front, write, storedBytes };
}

describe("on full disks", () => {
  test("new and much larger values are refused, and small updates and deletions pass", async () => {
    const { room, front, write } = setUp();
    await write(put("old", "1"));
    room.level = "full";
    expect(await write(put("new", "1"))).toBe("CATALOG_NO_SPACE");
    expect(await write(put("old", large))).toBe("CATALOG_NO_SPACE");
    expect(await write(remove("old"), put("new", large))).toBe("CATALOG_NO_SPACE");
    expect(front.revision()).toBe(1);
    expect(await write(put("old", "marked for deletion"))).toBe("done");
    expect(await write(remove("old"))).toBe("done");
    room.level = "ok";
    expect(await write(put("new", large))).toBe("done");
  });

  test("a client that keeps overwriting is slowed, and the node's own keys are not", async () => {
    const { room, clock, write } = setUp();
    await write(put("key", large));
    room.level = "full";
    for (let count = 0; count < 3; count++) expect(await write(put("key", large))).toBe("done");
    expect(await write(put("key", large))).toBe("CATALOG_NO_SPACE");
    expect(await write({ type: "put", key: privateKey("node", text("session")), value: text(large) })).toBe("done");
    await clock.advanceAsync(1_000);
    expect(await write(put("key", large))).toBe("done");
  });

  test("jobs, units and Compose projects can be stopped, though that adds keys", async () => {
    const { room, write } = setUp();
    await write(put("job", large));
    room.level = "full";
    expect(await write(put("job", large), put("version", large))).toBe("done");
    for (const kind of ["UnitRequest", "Lease"])
      expect(await write({ type: "put", key: resourceKey({ kind, name: "one" }), value: text("stop") })).toBe("done");
  });

  test("deleted values are freed, however young", async () => {
    const { room, front, write, storedBytes } = setUp();
    await write(put("key", large));
    await write(remove("key"));
    room.level = "full";
    for (let look = 0; look < 2; look++) await front.trimHistory!(512 * mebibyte);
    expect(storedBytes()).toBeLessThan(100);
  });
});

test("the part of a burst that may not fit is refused", async () => {
  const { write } = setUp();
  expect(await Promise.all([..."abc"].map((key) => write(put(key, large))))).toEqual([
    "done",
    "done",
    "CATALOG_NO_SPACE",
  ]);
  expect(await write(put("c", large))).toBe("done");
});

test.each(["in this run", "before a restart"])(
  "history from %s is bounded in bytes, and more tightly on a low disk",
  async (when) => {
    const first = setUp();
    for (let count = 0; count < 40; count++) await first.write(put("key", large));
    const { room, front, storedBytes } = when === "in this run" ? first : setUp(first.store);
    await front.trimHistory!(32 * mebibyte);
    expect(front.compactedRevision()).toBe(0);
    await front.trimHistory!(12 * mebibyte);
    expect(storedBytes()).toBeGreaterThan(6 * mebibyte);
    expect(storedBytes()).toBeLessThan(12 * mebibyte);
    room.level = "low";
    await front.trimHistory!(12 * mebibyte);
    expect(storedBytes()).toBeLessThan(2 * mebibyte);
  },
);
