import { applyCompleted, type CompletedApply } from "@revoada/control/client";
import type { Face, FaceKinds, ObjectValue } from "@revoada/fabric";
import { defaultFormats } from "@revoada/format";
import { expect, test } from "vitest";
import { bytesOf, codeOf, machine, machines, startedFace, textOf } from "./support/fixtures.ts";

type Store = Parameters<typeof applyCompleted>[0];

function storeOf(face: Face): Store {
  return { get: face.get.bind(face), apply: face.apply.bind(face), delete: face.delete.bind(face) };
}

function inputOf(names: readonly string[], complete: NonNullable<FaceKinds["complete"]>): CompletedApply {
  const formats = defaultFormats();
  const documents = names.flatMap((name) => formats.get("yaml").decode(machines(name).body, "test"));
  return { format: "yaml", documents, formats, facesOf: () => [{ kinds: [], complete }] };
}

/** Applies the machines with a face that adds the stored object as their status, unless it has one. */
function apply(store: Store, names: readonly string[], afterRead?: () => Promise<unknown>) {
  return applyCompleted(
    store,
    inputOf(names, async ({ ref, value }, current) => {
      const stored = await current(ref);
      await afterRead?.();
      if (stored !== undefined && "status" in (stored.value as ObjectValue)) return stored;
      return { ref, value: { ...(value as ObjectValue), status: stored?.value ?? "new" } };
    }),
  );
}

test("a write between the read and the apply is not lost", async () => {
  const { face } = await startedFace();
  const writes = [machine("a", 77)];
  await apply(face, ["a"], async () => writes.length > 0 && face.apply(writes.pop()!));
  expect(textOf((await face.get({ kind: "Machine", name: "a" })).body)).toContain("77");
});

test("a batch in which something changes during every attempt is written in the end, and only what has changed is computed again", async () => {
  const { face } = await startedFace();
  const calls: string[] = [];
  const pausesMs: number[] = [];
  const clock: CompletedApply["clock"] = {
    monotonicMs: () => pausesMs.length * 1_000,
    schedule(delayMs, callback) {
      pausesMs.push(delayMs);
      queueMicrotask(callback);
      return () => {};
    },
  };
  let rack = 0;
  const complete: FaceKinds["complete"] = async ({ ref, value }, current, options) => {
    await current(ref);
    calls.push(options?.isConditional === true ? ref.name : `last ${ref.name}`);
    if (ref.name === "busy") await face.apply(machine("busy", ++rack));
    return { ref, value: { ...(value as ObjectValue), status: "done" } };
  };
  const applied = await applyCompleted(face, { ...inputOf(["busy", "quiet"], complete), clock });
  expect(calls.toSorted()).toEqual([...Array<string>(5).fill("busy"), "last busy", "last quiet", "quiet"]);
  expect(new Set(applied.map(({ revision }) => revision)).size).toBe(1);
  expect(new Set(pausesMs).size).toBe(5);
  expect(textOf((await face.get({ kind: "Machine", name: "busy" })).body)).toContain("done");
});

test("the conflicts of one resource leave the condition on the others", async () => {
  const { face } = await startedFace();
  const writes = [machine("busy", 1), machine("busy", 2), machine("busy", 3), machine("quiet", 77)];
  const store: Store = {
    ...storeOf(face),
    apply: async (input) => {
      if (writes.length > 0) await face.apply(writes.shift()!);
      return face.apply(input);
    },
  };
  const complete: FaceKinds["complete"] = async ({ ref, value }, current) => ({
    ref,
    value: { ...(value as ObjectValue), kept: (await current(ref))?.value ?? null },
  });
  await applyCompleted(store, inputOf(["busy", "quiet"], complete));
  expect(textOf((await face.get({ kind: "Machine", name: "quiet" })).body)).toContain("77");
});

test("unchanged resources keep their places in the result, and may not be repeated", async () => {
  const { face } = await startedFace();
  await apply(face, ["b"]);
  const outcomes = (await apply(face, ["a", "b", "c"])).map(({ ref, outcome }) => `${ref.name} ${outcome}`);
  expect(outcomes).toEqual(["a created", "b unchanged", "c created"]);
  expect(await codeOf(apply(face, ["b", "b"]))).toBe("FACE_DUPLICATE_RESOURCE");
});

const stray = { kind: "Machine", namespace: "shop", name: "a" };
const strayBody = (rack: number): Uint8Array => bytesOf(`kind: Machine\nnamespace: shop\nname: a\nrack: ${rack}\n`);

/** Applies a machine that names a namespace, with a face that keeps it without one. */
function applyStray(store: Store, rack: number, terms: Partial<CompletedApply> = {}) {
  const [own] = defaultFormats().get("yaml").decode(machine("a", rack).body, "test");
  const input = inputOf([], async (_, current) => current(own!.ref).then(() => own));
  return applyCompleted(store, {
    ...input,
    ...terms,
    documents: input.formats.get("yaml").decode(strayBody(rack), "test"),
  });
}

async function racksOf(face: Face): Promise<readonly string[]> {
  const { items } = await face.list({ kind: "Machine" });
  return items.map(({ ref, body }) => `${ref.namespace ?? "own"} ${/\d+/.exec(textOf(body))?.[0]}`).toSorted();
}

test("a copy at the place that the manifest names is updated in the same transaction, and then removed", async () => {
  const { face } = await startedFace();
  await face.apply({ format: "yaml", body: strayBody(1) });
  await expect(applyStray({ ...storeOf(face), delete: () => Promise.reject(new Error("cut")) }, 2)).rejects.toThrow(
    "cut",
  );
  expect(await racksOf(face)).toEqual(["own 2", "shop 2"]);
  expect(await applyStray(face, 2)).toMatchObject([{ ref: { name: "a" }, outcome: "updated" }]);
  expect(await racksOf(face)).toEqual(["own 2"]);
});

test("a caller's revision may be that of the stray copy", async () => {
  const { face } = await startedFace();
  const [first] = await face.apply({ format: "yaml", body: strayBody(1) });
  await face.apply({ format: "yaml", body: strayBody(2) });
  expect(await codeOf(applyStray(face, 3, { ifRevision: first!.revision }))).toBe("FACE_CONFLICT");
  await applyStray(face, 3, { ifRevision: (await face.get(stray)).revision });
  expect(await racksOf(face)).toEqual(["own 3"]);
});
