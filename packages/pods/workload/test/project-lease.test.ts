import { jsonObjectCodec, memoryCatalog, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { expect, test } from "vitest";
import { catalogLeases, fencedObjects, holdProject } from "../src/operations/catalog-leases.ts";
import { HeldLease } from "../src/operations/held-lease.ts";
import { takeLease, type Turn } from "../src/operations/take-lease.ts";

const { signal } = new AbortController();
const write = {
  writes: [{ type: "put", ref: { kind: "ConfigMap", namespace: "shop", name: "a" }, value: {} }],
} as const;

function cluster() {
  const clock = virtualClock({ wallMs: Date.UTC(2027, 0, 1) });
  const host = { objects: objectCatalog(memoryCatalog(), jsonObjectCodec()), clock, random: seededRandom(1) };
  const hold = (what: string, turn: Partial<Turn> = {}) =>
    holdProject(host, "shop", { what, who: "anna@laptop" }, { signal, ...turn });
  /** What has become of an attempt after this time. */
  const after = async (delayMs: number, attempt: Promise<unknown>): Promise<string> => {
    let outcome = "waits";
    void attempt.then(
      () => (outcome = "holds"),
      (error: unknown) => (outcome = String(error)),
    );
    await clock.advanceAsync(delayMs);
    return outcome;
  };
  const kill = () => takeLease(catalogLeases(host, "shop"), { id: "dead", what: "up", who: "anna" }, { signal });
  return { ...host, hold, after, kill };
}

test("a later operation names one that runs, however long that takes, and follows one that has ended at once", async () => {
  const { clock, hold, after } = cluster();
  const first = await hold("compose up");
  await clock.advanceAsync(60_000);
  expect(await after(1_500, hold("compose down"))).toMatch(/compose up \(started by anna@laptop at 202.*--take-over/);
  await first[Symbol.asyncDispose]();
  expect(await after(1, hold("compose down"))).toBe("holds");
});

test.for([0, 4_000, 60_000])(
  "an operation that was killed %i ms ago holds the next up until 10 s after that",
  async (ageMs) => {
    const { clock, hold, after, kill } = cluster();
    await kill();
    await clock.advanceAsync(ageMs);
    const next = hold("compose up");
    if (ageMs < 10_000) expect(await after(9_500 - ageMs, next)).toBe("waits");
    expect(await after(ageMs < 10_000 ? 750 : 1, next)).toBe("holds");
  },
);

test("a displaced operation writes nothing, also after its successor has ended, and does not release the lease of another", async () => {
  const { objects, hold } = cluster();
  const first = await hold("compose up");
  const fenced = fencedObjects(objects, first.fence);
  await (await hold("compose down", { takesOver: true }))[Symbol.asyncDispose]();
  await expect(fenced.write(write)).rejects.toMatchObject({ code: "COMPOSE_TAKEN_OVER" });
  const second = await hold("compose stop");
  const third = await hold("compose start", { takesOver: true });
  await second[Symbol.asyncDispose]();
  expect(await fencedObjects(objects, third.fence).write(write)).toMatchObject({ succeeded: true });
});

test("a release that is repeated after a lost answer is no takeover", async () => {
  const host = cluster();
  const store = catalogLeases(host, "shop");
  const remove: typeof store.remove = (...given) => store.remove(...given).then(() => store.remove(...given));
  const held = new HeldLease({ ...store, remove }, (await host.kill()).lease);
  expect(await held.release()).toBe(true);
  expect(held.signal.aborted).toBe(false);
  expect(await store.read(signal)).toBeUndefined();
});
