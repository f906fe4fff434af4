import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { CriClient } from "../src/cri/client.ts";
import { Images } from "../src/images.ts";

const name = "registry.test/shop:1";
const image = { id: "sha256:1", repoTags: [name], repoDigests: [] };
const credentials = [{ registry: "registry.test", username: "shop", password: "test" }];
const owner = { image: name, namespace: "shop", credentials };
const stranger = { image: name, namespace: "other", pullPolicy: "Never" } as const;
const options = { signal: new AbortController().signal };

/** Pulls a private image, and starts again with the ledger as it was when the runtime stored the image. */
async function afterPowerCut({ isPresent }: { isPresent: boolean }): Promise<Images> {
  const directory = mkdtempSync(join(tmpdir(), "revoada-images-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const ledger = join(directory, "images.json");
  const survivor = join(directory, "survivor.json");
  writeFileSync(ledger, "{}");
  let items = isPresent ? [image] : [];
  const call = async (method: string) => {
    if (method === "ListImages") return { items };
    if (method === "ImageStatus") return { image: items[0] ?? null, info: {} };
    items = [image];
    copyFileSync(ledger, survivor);
    return image;
  };
  const client = { call } as unknown as CriClient;
  await new Images(client, ledger, undefined).fetch({ ...owner, pullPolicy: "Always" }, options);
  return new Images(client, survivor, undefined);
}

test("a private copy stays closed to other namespaces after a power cut at the end of its pull", async () => {
  const images = await afterPowerCut({ isPresent: false });
  await expect(images.ensure(stranger, {})).rejects.toMatchObject({ code: "RUNTIME_IMAGE_NEVER_PULL" });
  await images.fetch(owner, options);
  expect(await images.has(owner)).toBe(true);
  expect(await images.has(stranger)).toBe(false);
});

test("an image that was there before an interrupted pull stays open", async () => {
  const images = await afterPowerCut({ isPresent: true });
  expect(await images.has(stranger)).toBe(true);
});

test("an image that states another architecture is refused until it has run here for a while", async () => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-images-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const info = { info: JSON.stringify({ imageSpec: { architecture: "wasm" } }) };
  let containers: object[] = [];
  const call = async (method: string) => (method === "ImageStatus" ? { image, info } : { items: containers });
  const open = () => new Images({ call } as unknown as CriClient, join(directory, "images.json"), undefined);
  const check = () => open().fetch({ image: name, namespace: "shop", checksPlatform: true }, options);
  const running = (ageMs: number) => [{ imageRef: image.id, state: 1, createdAt: (Date.now() - ageMs) * 1e6 }];
  await open().fetch({ image: name, namespace: "shop" }, options);
  containers = running(0);
  await expect(check()).rejects.toThrow(
    `the image is not built for this machine's architecture: "${name}" is for wasm`,
  );
  containers = running(60_000);
  await check();
  containers = [];
  await check();
});

test("a private copy is passed on to no other namespace", async () => {
  const pinnedDigest = `@sha256:${"2".repeat(64)}`;
  const copy = { ...image, repoDigests: [`registry.test/shop${pinnedDigest}`] };
  const directory = mkdtempSync(join(tmpdir(), "revoada-images-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const ledger = join(directory, "images.json");
  writeFileSync(ledger, JSON.stringify({ access: { [image.id]: { namespaces: ["shop"], isSpare: false } } }));
  const manifest = JSON.stringify({ layers: [{ digest: "sha256:3", size: 7 }] });
  const client = { call: async () => ({ items: [copy] }), readBlob: async () => manifest, streamBlob: () => [] };
  const images = new Images(client as unknown as CriClient, ledger, undefined);
  const read = (namespace: string, digest: string) =>
    images.read({ namespace, image: name, pinnedDigest }, digest, options.signal);
  expect(await read("shop", "sha256:3")).toMatchObject({ size: 7 });
  expect(await read("other", "sha256:3")).toBeUndefined();
  expect(await read("shop", "sha256:4"), "a blob of another image").toBeUndefined();
});
