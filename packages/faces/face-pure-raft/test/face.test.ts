import { FabricError, type Revision } from "@revoada/fabric";
import type { ResourceWatchEvent } from "@revoada/fabric/internal";
import { resourceKey } from "@revoada/fabric/objects";
import { defaultFormats, encodeStored } from "@revoada/format";
import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { decodePageToken, encodePageToken } from "../src/page-token.ts";
import {
  bytesOf,
  codeOf,
  collect,
  machine,
  machines,
  makeFace,
  startedFace,
  take,
  textOf,
} from "./support/fixtures.ts";

const a = { kind: "Machine", name: "a" } as const;
const revision = (value: number): Revision => value as Revision;

describe("apply", () => {
  test("creates one revision for all documents, and unchanged ones keep theirs", async () => {
    const { face, catalog } = await startedFace();
    await face.apply(machines("a", "b"));
    const applied = await face.apply({
      format: "yaml",
      body: Buffer.concat([machine("a", 1).body, bytesOf("---\n"), machines("b", "c").body]),
    });
    expect(applied.map(({ ref, outcome, revision: at }) => `${ref.name} ${outcome} ${at}`)).toEqual([
      "a updated 2",
      "b unchanged 1",
      "c created 2",
    ]);
    expect(catalog.revision()).toBe(2);
  });

  test("that changes nothing asks for no transaction", async () => {
    const { face, catalog } = await startedFace();
    await face.apply(machines("a"));
    const before = catalog.transactions;
    await face.apply(machines("a"));
    expect(catalog.transactions).toBe(before);
  });

  test("refuses a body that names one resource twice", async () => {
    const { face, catalog } = await startedFace();
    await expect(face.apply({ ...machines("a", "b", "a"), source: "all.yaml" })).rejects.toMatchObject({
      code: "FACE_DUPLICATE_RESOURCE",
      message: "all.yaml: Machine a is given twice",
    });
    expect(catalog.revision()).toBe(0);
  });

  test("retries after a concurrent write, and reports the final outcome", async () => {
    const { face, catalog } = await startedFace();
    await face.apply(machine("a", 1));
    let intrusions = 3;
    catalog.beforeTxn = () => {
      if (intrusions-- > 0)
        catalog.put(resourceKey(a), encodeStored("yaml", { ref: a, value: { rack: 100 + intrusions } }));
    };
    const [applied] = await face.apply(machine("a", 2));
    expect(applied).toMatchObject({ outcome: "updated", revision: 5 });
  });

  test("without a revision in ifRevisions succeeds although the resource changes before every write", async () => {
    const { face, catalog } = await startedFace();
    await face.apply(machine("a", 1));
    let rack = 100;
    catalog.beforeTxn = () => {
      catalog.put(resourceKey(a), encodeStored("yaml", { ref: a, value: { rack: rack++ } }));
    };
    expect(await face.apply({ ...machine("a", 2), ifRevisions: [null] })).toMatchObject([{ outcome: "updated" }]);
  });

  test("succeeds for each of 50 concurrent writers of a resource, and the highest revision wins", async () => {
    const { face } = await startedFace();
    const applied = (await Promise.all(Array.from({ length: 50 }, (_, rack) => face.apply(machine("a", rack))))).flat();
    expect(applied.map(({ outcome }) => outcome).toSorted()).toEqual(["created", ...Array(49).fill("updated")]);
    const last = applied.findIndex((one) => one.revision === 50);
    expect(textOf((await face.get(a)).body)).toContain(`rack: ${last}\n`);
  });

  test("writes once for 50 concurrent writers of the same value", async () => {
    const { face, catalog } = await startedFace();
    await face.apply(machine("a", 1));
    await Promise.all(Array.from({ length: 50 }, () => face.apply(machine("a", 2))));
    expect(catalog.revision()).toBe(2);
  });

  test("with ifRevision succeeds for one of 50 concurrent writers", async () => {
    const { face } = await startedFace();
    await face.apply(machine("a", -1));
    const settled = await Promise.allSettled(
      Array.from({ length: 50 }, (_, rack) => face.apply({ ...machine("a", rack), ifRevision: revision(1) })),
    );
    expect(settled.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
  });

  test("under contention also writes a document that was unchanged when it was read", async () => {
    const { face, catalog } = await startedFace();
    await face.apply(machines("b"));
    const b = { ...a, name: "b" };
    let rack = 0;
    catalog.beforeTxn = () => {
      const ref = ++rack === 3 ? b : a;
      catalog.put(resourceKey(ref), encodeStored("yaml", { ref, value: { rack } }));
    };
    expect(await face.apply(machines("a", "b"))).toMatchObject([{ outcome: "updated" }, { outcome: "updated" }]);
  });

  test("fails with a retryable conflict if the resource is created or deleted before every attempt", async () => {
    const { face, catalog } = await startedFace();
    const txn = catalog.txn.bind(catalog);
    const key = resourceKey(a);
    catalog.txn = async (transaction) => {
      if ((await catalog.get(key)) === undefined) catalog.put(key, encodeStored("yaml", { ref: a, value: {} }));
      else await txn({ compare: [], then: [{ type: "delete", key }], else: [] });
      return txn(transaction);
    };
    await expect(face.apply(machine("a", -1))).rejects.toMatchObject({ code: "FACE_CONFLICT", retryable: true });
  });

  test("does not report a resource as unchanged based on a stale read", async () => {
    const { face, catalog } = await startedFace();
    await face.apply(machine("a", 1));
    await face.apply(machine("a", 2));
    catalog.staleAt = 1;
    const [applied] = await face.apply(machine("a", 1));
    expect(applied).toMatchObject({ outcome: "updated", revision: 3 });
  });

  test("with ifRevision looks past a replica that is behind before it refuses", async () => {
    const { face, catalog } = await startedFace();
    await face.apply(machine("a", 1));
    await face.apply(machine("a", 2));
    catalog.staleAt = 1;
    expect(await codeOf(face.apply({ ...machine("a", 3), ifRevision: revision(1) }))).toBe("FACE_CONFLICT");
    const [applied] = await face.apply({ ...machine("a", 3), ifRevision: revision(2) });
    expect(applied).toMatchObject({ outcome: "updated" });
  });

  test("answers a stale read with local data and its age", async () => {
    const { face, catalog } = await startedFace();
    await face.apply(machine("a", 1));
    await face.apply(machine("a", 2));
    [catalog.staleAt, catalog.ageMs] = [1, 1500];
    const ref = { kind: "Machine", name: "a" };
    expect(await face.get(ref, { consistency: "stale" })).toMatchObject({ revision: 1, ageMs: 1500 });
    expect(await face.list({}, { consistency: "stale" })).toMatchObject({ revision: 1, ageMs: 1500 });
    expect(await face.get(ref)).not.toHaveProperty("ageMs");
    expect(await face.list({})).not.toHaveProperty("ageMs");
  });

  test("with ifRevision 0 creates and never replaces", async () => {
    const { face } = await startedFace();
    await face.apply({ ...machine("a", 1), ifRevision: revision(0) });
    await expect(face.apply({ ...machine("a", 2), ifRevision: revision(0) })).rejects.toThrow(
      "Machine a: expected revision 0, it is at 1",
    );
  });

  test("rejects as the catalog does", async () => {
    const { face, catalog } = await startedFace();
    catalog.refusal = new FabricError("RAFT_NO_QUORUM", "no leader", { retryable: true });
    await expect(face.apply(machines("a"))).rejects.toBe(catalog.refusal);
    await expect(face.delete(a)).rejects.toBe(catalog.refusal);
  });
});

describe("get", () => {
  test("converts between YAML, JSON and native", async () => {
    const { face } = await startedFace();
    await face.apply({ format: "json", body: bytesOf('{"name":"a","kind":"Machine","zone":{"b":1,"a":[true,null]}}') });
    expect(textOf((await face.get(a)).body)).toContain('"zone"');
    expect(textOf((await face.get(a, { format: "yaml" })).body)).toBe(
      "kind: Machine\nname: a\nzone:\n  a:\n    - true\n    - null\n  b: 1\n",
    );
    const { body } = await face.get(a, { format: "native" });
    expect(defaultFormats().get("native").decode(body, "a")[0]?.ref).toEqual(a);
  });

  test("of binary data in a format without bytes is FORMAT_INVALID, and a list uses the value's own format", async () => {
    const { face } = await startedFace();
    const native = defaultFormats()
      .get("native")
      .encode([{ ref: a, value: { key: Uint8Array.of(1, 2) } }]);
    await face.apply({ format: "native", body: native });
    await face.apply(machines("b"));
    expect(await codeOf(face.get(a, { format: "json" }))).toBe("FORMAT_INVALID");
    const { items } = await face.list({}, { format: "json" });
    expect(items.map(({ ref, format }) => `${ref.name} ${format}`)).toEqual(["a native", "b json"]);
    expect(items[0]?.body).toEqual(native);
  });

  test("of a malformed or newer stored value fails with the matching code", async () => {
    const { face, catalog } = await startedFace();
    catalog.put(resourceKey(a), Uint8Array.of(0xff, 1, 2));
    expect(await codeOf(face.get(a))).toBe("FACE_STORED_INVALID");
    catalog.put(resourceKey(a), Uint8Array.of(0x81, 3));
    expect(await codeOf(face.get(a))).toBe("FACE_NEWER_FORMAT");
  });
});

describe("list", () => {
  test("leaves out a malformed stored value", async () => {
    const { face, catalog } = await startedFace();
    catalog.put(resourceKey(a), Uint8Array.of(0xff, 1, 2));
    await face.apply(machines("b"));
    expect((await face.list({})).items.map(({ ref }) => ref.name)).toEqual(["b"]);
  });

  const many = Array.from({ length: 300 }, (_, index) => `m${String(index).padStart(3, "0")}`);

  test("in pages of any size gives every match once and in order, across all batches", async () => {
    const { face } = await startedFace({ pageItems: 1_000 });
    await face.apply(machines(...many));
    await face.apply({ format: "yaml", body: bytesOf('kind: Zone\nname: z\nnamespace: "n"\n') });
    for (const [selector, limit, expected] of [
      [{}, 7, 301],
      [{ kind: "Machine" }, 64, 300],
      [{ namespace: "n" }, 1, 1],
      [{ group: "", kind: "Machine" }, 300, 300],
      [{ kind: "Nothing" }, 1, 0],
    ] as const) {
      const names: string[] = [];
      let next: string | undefined;
      do {
        const page = await face.list(selector, { limit, ...(next === undefined ? {} : { next }) });
        expect(page.items.length).toBeLessThanOrEqual(limit);
        names.push(...page.items.map(({ ref }) => Buffer.from(resourceKey(ref)).toString("latin1")));
        next = page.next;
      } while (next !== undefined);
      expect(names.length).toBe(expected);
      expect(names).toEqual([...new Set(names)].toSorted());
    }
  });

  test("ends a page where its bodies are large, with one item at least", async () => {
    const { face } = await startedFace({ pageBytes: 40 });
    await face.apply(machines("a", "b", "c"));
    const page = await face.list({});
    expect(page.items.map(({ ref }) => ref.name)).toEqual(["a"]);
    expect(page.next).toBeTypeOf("string");
  });

  test("refuses foreign tokens and invalid limits", async () => {
    const { face } = await startedFace();
    await face.apply(machines("a", "b"));
    const { next = "" } = await face.list({ group: "", kind: "Machine" }, { limit: 1 });
    expect(await codeOf(face.list({ group: "", kind: "Zone" }, { next }))).toBe("FACE_INVALID_PAGE_TOKEN");
    expect(await codeOf(face.list({}, { next: "x".repeat(2_000) }))).toBe("FACE_INVALID_PAGE_TOKEN");
    expect(await codeOf(face.list({}, { limit: 0 }))).toBe("FABRIC_INVALID_VALUE");
    const future = encodePageToken({ revision: revision(99), after: resourceKey(a) });
    expect(await codeOf(face.list({}, { next: future }))).toBe("CATALOG_FUTURE_REVISION");
  });

  test("of a page whose revision was compacted meanwhile is CATALOG_COMPACTED", async () => {
    const { face, catalog } = await startedFace();
    await face.apply(machines("a", "b"));
    const { next = "" } = await face.list({}, { limit: 1 });
    await face.apply(machines("c"));
    await catalog.compact(catalog.revision());
    expect(await codeOf(face.list({}, { next }))).toBe("CATALOG_COMPACTED");
  });

  test("accepts only its own tokens", async () => {
    await fc.assert(
      fc.property(fc.string(), (text) => {
        expect(() => decodePageToken(text)).toThrow("page token");
      }),
    );
    await fc.assert(
      fc.property(fc.maxSafeNat(), fc.uint8Array({ maxLength: 600 }), (at, after) => {
        expect(decodePageToken(encodePageToken({ revision: revision(at), after }))).toEqual({ revision: at, after });
      }),
    );
  });
});

test("keys that name no resource are left out of lists and watches", async () => {
  const { face, catalog } = await startedFace();
  const raw = (text: string): void => {
    catalog.put(bytesOf(text), Uint8Array.of(1));
  };
  raw("/registry/pods/a");
  await face.apply(machines("a"));
  for (const selector of [{}, { kind: "Machine" }, { namespace: "" }])
    expect((await face.list(selector)).items.map(({ ref }) => ref.name)).toEqual(["a"]);
  const { signal } = new AbortController();
  const watching = take(face.watch({}, { signal }), 2);
  raw("\u0001x");
  await face.apply(machines("b"));
  expect((await watching).map((event) => event.type !== "reset" && event.ref.name)).toEqual(["a", "b"]);
});

describe("watch", () => {
  test("replays all events of the revision at which it resumes", async () => {
    const { face } = await startedFace();
    await face.apply(machines("a", "b"));
    const { signal } = new AbortController();
    const [first] = await take(face.watch({}, { fromRevision: revision(1), signal }), 1);
    const events = await take(face.watch({}, { fromRevision: first?.revision ?? revision(0), signal }), 2);
    expect(events.map((event) => event.type !== "reset" && event.ref.name)).toEqual(["a", "b"]);
  });

  test("starts again behind a reset where history is compacted under a slow consumer", async () => {
    const { face, catalog } = await startedFace({ pageItems: 1 });
    await face.apply(machines("a", "b"));
    const controller = new AbortController();
    const events = face.watch({}, { signal: controller.signal })[Symbol.asyncIterator]();
    const seen: string[] = [];
    const step = async (): Promise<void> => {
      const { value } = (await events.next()) as { readonly value: ResourceWatchEvent };
      seen.push(value.type === "reset" ? `reset ${value.reason} ${value.revision}` : `${value.type} ${value.ref.name}`);
    };
    await step();
    await face.delete(a);
    await catalog.compact(catalog.revision());
    for (let count = 0; count < 2; count++) await step();
    expect(seen).toEqual(["added a", "reset compacted 2", "added b"]);
    controller.abort();
  });

  test("reports a restore as a reset with the new state", async () => {
    const { face } = await startedFace();
    await face.apply(machines("a"));
    const snapshot = await collect(face.snapshot());
    await face.apply(machines("b"));
    const { signal } = new AbortController();
    const watching = take(face.watch({}, { fromRevision: revision(3), signal }), 2);
    await face.restore(
      (async function* () {
        yield* snapshot;
      })(),
    );
    expect((await watching).map((event) => event.type)).toEqual(["reset", "added"]);
  });

  test("after a reset, reads the state page by page without a quorum, and then the changes since", async () => {
    const { face, catalog } = await startedFace({ pageItems: 1 });
    for (const name of ["a", "b", "c"]) await face.apply(machines(name));
    await catalog.compact(catalog.revision());
    const watch = vi.spyOn(catalog, "watch");
    const range = vi.spyOn(catalog, "range");
    const seen: string[] = [];
    for await (const event of face.watch({}, { fromRevision: revision(1), signal: new AbortController().signal })) {
      seen.push(`${event.type} ${event.type === "reset" ? event.reason : event.ref.name} ${event.revision}`);
      if (event.type === "deleted") break;
      if (event.type !== "reset") continue;
      expect(range).toHaveBeenCalledOnce();
      await face.delete({ kind: "Machine", name: "c" });
    }
    expect(seen).toEqual(["reset compacted 3", "added a 1", "added b 2", "added c 3", "deleted c 4"]);
    expect(watch.mock.calls.map(([request]) => request.resetEntries)).toEqual([false, false]);
    expect(range.mock.calls.map(([, options]) => options?.consistency)).toEqual(["stale", "stale", "stale"]);
  });

  test("ends when aborted and fails when the face shuts down", async () => {
    const { face } = await startedFace();
    const controller = new AbortController();
    const ended = collect(face.watch({}, { signal: controller.signal }));
    const told = collect(face.watch({}, { signal: new AbortController().signal }));
    controller.abort();
    expect(await ended).toEqual([]);
    const code = codeOf(told);
    await face.shutdown();
    expect(await code).toBe("FACE_NOT_RUNNING");
    expect(face.counts().subscribers).toBe(0);
  });
});

test("invalid size options are refused", () => {
  expect(() => makeFace({ pageItems: 0 })).toThrow("pageItems: expected a whole number from 1, got 0");
});

test("private keys do not count as resources", async () => {
  const { face, catalog } = await startedFace();
  const counts = { keys: 5, privateKeys: 3, watchers: 0, history: 0 };
  vi.spyOn(catalog, "counts").mockReturnValue(counts);
  expect(face.counts().resources).toBe(2);
});
