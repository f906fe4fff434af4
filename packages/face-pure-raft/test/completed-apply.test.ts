import { type Face, type FaceKinds, InvalidValueError, type ObjectValue } from "@revoada/fabric";
import { defaultFormats } from "@revoada/format";
import { expect, test } from "vitest";
import { applyCompleted } from "../src/client.ts";
import { codeOf, machine, machines, startedFace, textOf } from "./support/fixtures.ts";

/** Applies the machines with a face that adds the stored object as their status, unless it has one. */
function apply(store: Pick<Face, "apply" | "get">, names: readonly string[], afterRead?: () => Promise<unknown>) {
  const kinds: FaceKinds = {
    kinds: [],
    async complete({ ref, value }, current) {
      const stored = await current(ref);
      await afterRead?.();
      if (stored !== undefined && "status" in (stored.value as ObjectValue)) return stored;
      return { ref, value: { ...(value as ObjectValue), status: stored?.value ?? "new" } };
    },
  };
  const formats = defaultFormats();
  const documents = formats.get("yaml").decode(machines(...names).body, "test");
  return applyCompleted(store, { format: "yaml", documents, formats, facesOf: () => [kinds] });
}

test("a write between the read and the apply is not lost", async () => {
  const { face } = await startedFace();
  const writes = [machine("a", 77)];
  await apply(face, ["a"], async () => writes.length > 0 && face.apply(writes.pop()!));
  expect(textOf((await face.get({ kind: "Machine", name: "a" })).body)).toContain("77");
});

test("an apply that always comes too late fails, and writes nothing", async () => {
  const { face } = await startedFace();
  let rack = 0;
  expect(await codeOf(apply(face, ["a"], () => face.apply(machine("a", ++rack))))).toBe("FACE_CONFLICT");
  expect(textOf((await face.get({ kind: "Machine", name: "a" })).body)).not.toContain("status");
});

test("unchanged resources keep their places in the result, and may not be repeated", async () => {
  const { face } = await startedFace();
  await apply(face, ["b"]);
  const outcomes = (await apply(face, ["a", "b", "c"])).map(({ ref, outcome }) => `${ref.name} ${outcome}`);
  expect(outcomes).toEqual(["a created", "b unchanged", "c created"]);
  expect(await codeOf(apply(face, ["b", "b"]))).toBe("FACE_DUPLICATE_RESOURCE");
});

test("a node of an earlier release, which knows no ifRevisions, still applies", async () => {
  const { face } = await startedFace();
  const earlier: Pick<Face, "apply" | "get"> = {
    get: (...input) => face.get(...input),
    apply: async (input) => {
      if (input.ifRevisions) throw new InvalidValueError("apply.ifRevisions", [], "no such field (known: body)");
      return face.apply(input);
    },
  };
  expect(await apply(earlier, ["a"])).toMatchObject([{ outcome: "created" }]);
});
