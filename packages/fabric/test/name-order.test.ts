import type { ObjectPage, ResourceRef } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, seededRandom } from "@revoada/fabric/memory";
import { objectCatalog, resourceKey } from "@revoada/fabric/objects";
import { expect, test, vi } from "vitest";

const pods = { group: "", kind: "Pod" };
const order = "name";
const textOf = ({ namespace = "", name }: ResourceRef): string => `${namespace} ${name}`;

async function fixture(refs: readonly ResourceRef[]) {
  const catalog = memoryCatalog();
  const objects = objectCatalog(catalog, jsonObjectCodec());
  const unique = new Map(refs.map((ref) => [`${ref.kind} ${textOf(ref)}`, ref]));
  await objects.write({ writes: [...unique.values()].map((ref) => ({ type: "put", ref, value: {} })) });
  return { catalog, objects };
}

/** Few letters, so that many names are prefixes of others. */
function randomRefs(seed: number, count: number): ResourceRef[] {
  const random = seededRandom(seed);
  const pick = <T>(choices: ArrayLike<T>): T => choices[Math.floor(random.float() * choices.length)]!;
  const word = (length: number): string =>
    Array.from({ length }, (_, at) => pick(at === 0 || at === length - 1 ? "0az" : "-0az")).join("");
  return Array.from({ length: count }, () => ({
    kind: pick(["Pod", "Pod", "Pod", "Poc", "Pods"]),
    namespace: pick(["", "a", "a", "a-z", "a-z", word(pick([1, 2, 3, 63]))]),
    name: word(pick([1, 2, 3, 4, 5, 5, 5, 253])),
  }));
}

test.each([
  { limit: 1, namespace: "a" },
  { limit: 7, namespace: undefined },
  { limit: 50, namespace: "a-z" },
  { limit: 100, namespace: undefined },
  { limit: 1_000, namespace: "" },
])("pages of $limit from namespace $namespace are in alphabetical order", async ({ limit, namespace }) => {
  const refs = randomRefs(limit, 500);
  const { objects } = await fixture(refs);
  const selector = namespace === undefined ? pods : { ...pods, namespace };
  const selected = refs.filter((ref) => ref.kind === "Pod" && ref.namespace === (namespace ?? ref.namespace));
  const expected = [...new Set(selected.map(textOf))].toSorted();
  let page: ObjectPage = await objects.list(selector, { order, limit });
  expect(page.remaining).toBe(Math.max(0, expected.length - limit));
  const found = page.items.map(({ ref }) => textOf(ref));
  while (page.next !== undefined) {
    await objects.write({ writes: [{ type: "put", ref: { ...page.next, name: "zzzzzz" }, value: {} }] });
    page = await objects.list(selector, { order, limit, after: page.next, revision: page.revision });
    expect(page.items.length).toBeGreaterThan(0);
    found.push(...page.items.map(({ ref }) => textOf(ref)));
  }
  expect(found).toEqual(expected);
});

test.each([
  ["b", "b-", ["b c"]],
  ["a", "z", ["b a", "b c"]],
  ["c", "a", []],
])("a list can continue after %s/%s, which does not exist", async (namespace, name, expected) => {
  const { objects } = await fixture(["a", "c"].map((one) => ({ kind: "Pod", namespace: "b", name: one })));
  for (const selector of [pods, { ...pods, namespace: "b" }]) {
    const { items } = await objects.list(selector, { order, after: { kind: "Pod", namespace, name } });
    expect(items.map(({ ref }) => textOf(ref))).toEqual(expected);
  }
});

test("a page reads a bounded number of entries from a large namespace", async () => {
  const refs = Array.from({ length: 5_000 }, (_, index) => ({ kind: "Pod", namespace: "a", name: `p${index}` }));
  const { catalog, objects } = await fixture(refs);
  const range = vi.spyOn(catalog, "range");
  const { items } = await objects.list(pods, { order, limit: 3, after: refs[2_999]! });
  expect(items.map(({ ref }) => ref.name)).toEqual(["p3", "p30", "p300"]);
  const results = await Promise.all(range.mock.results.map(({ value }) => value));
  expect(results.flatMap(({ entries }) => entries).length).toBeLessThan(200);
});

test("keys that name no resource are skipped", async () => {
  const ref = { kind: "Pod", namespace: "abc", name: "web" };
  const { catalog, objects } = await fixture([ref]);
  const key = resourceKey(ref);
  const others = [key.slice(0, 7), Uint8Array.of(...key.slice(0, 9), 255), Uint8Array.of(...key, 0)];
  const then = others.map((other) => ({ type: "put", key: other, value: key }) as const);
  await catalog.txn({ compare: [], then, else: [] });
  expect((await objects.list(pods, { order })).items.map((item) => item.ref)).toEqual([ref]);
});

test("a list by name without a kind is refused", async () => {
  const { objects } = await fixture([]);
  await expect(objects.list({ group: "" }, { order })).rejects.toMatchObject({ code: "FABRIC_INVALID_VALUE" });
});
