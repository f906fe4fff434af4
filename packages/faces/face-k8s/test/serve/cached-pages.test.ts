import { afterAll, afterEach, expect, test, vi } from "vitest";
import { Store } from "../../src/store/store.ts";
import { adminClient, created } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

interface List {
  items: { metadata: { name: string } }[];
  metadata: { continue?: string; remainingItemCount?: number };
}

const face = await startTestFace();
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());
afterEach(() => vi.restoreAllMocks());

async function fill(namespace: string): Promise<string> {
  await created(ask, "/api/v1/namespaces", { metadata: { name: namespace } });
  const path = `/api/v1/namespaces/${namespace}/secrets`;
  for (const name of ["b", "aa", "c", "a", "bb"])
    await created(ask, path, { metadata: { name, labels: { length: String(name.length) } } });
  return path;
}

const page = async (url: string, token = "") => (await ask(`${url}&continue=${token}`)).json as unknown as List;

/** The names on each page, and how many objects remain after it. */
async function pages(url: string, token?: string): Promise<string[]> {
  const { items, metadata } = await page(url, token);
  const line = [...items.map((item) => item.metadata.name), metadata.remainingItemCount ?? "-"].join(" ");
  return [line, ...(metadata.continue === undefined ? [] : await pages(url, metadata.continue))];
}

test("a list that was read in pages is served again without a scan, at any page size and with any labels", async () => {
  const path = await fill("again");
  expect(await pages(`${path}?limit=2`)).toEqual(["a aa 3", "b bb 1", "c -"]);
  const scans = vi.spyOn(Store.prototype, "pages");
  expect(await pages(`${path}?limit=2`)).toEqual(["a aa 3", "b bb 1", "c -"]);
  expect(await pages(`${path}?limit=5`)).toEqual(["a aa b bb c -"]);
  expect(await pages(`${path}?limit=2&labelSelector=length%3D1`)).toEqual(["a b -", "c -"]);
  expect(scans).not.toHaveBeenCalled();
});

test("later pages keep the revision of the first, while a new list shows the changes since", async () => {
  const path = await fill("changed");
  const url = `${path}?limit=2`;
  await pages(url);
  const token = (await page(url)).metadata.continue;
  await ask(`${path}/bb`, { method: "DELETE" });
  await created(ask, path, { metadata: { name: "d" } });
  for (let round = 0; round < 2; round++) {
    expect(await pages(url, token)).toEqual(["b bb 1", "c -"]);
    expect(await pages(url)).toEqual(["a aa 3", "b c 1", "d -"]);
  }
});

test("the pages of two clients that list at once are not joined into one list", async () => {
  const path = await fill("interleaved");
  const token = (await page(`${path}?limit=3`)).metadata.continue;
  await page(`${path}?limit=1`);
  expect(await pages(`${path}?limit=3`, token)).toEqual(["bb c -"]);
  expect(await pages(`${path}?limit=9`)).toEqual(["a aa b bb c -"]);
});

test("cached pages of all namespaces are in the stored order, also if one namespace is the prefix of another", async () => {
  for (const namespace of ["shop-a", "shop", "shop0"]) await fill(namespace);
  const stored = await pages("/api/v1/secrets?limit=3");
  const scans = vi.spyOn(Store.prototype, "pages");
  expect(await pages("/api/v1/secrets?limit=3")).toEqual(stored);
  expect(scans).not.toHaveBeenCalled();
});
