import { spawnSync } from "node:child_process";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { beforeEach, expect, test } from "vitest";
import { descriptorOf, digestOf, imageOf, indexType, json, manifestType, testCluster } from "./cluster-kit.ts";
import { temporaryDirectory } from "./kit.ts";

const image = imageOf(1);
const hasGnuTar = String(spawnSync("tar", ["--version"]).stdout).includes("GNU");
beforeEach(({ skip }) => skip(!hasGnuTar, "GNU tar is not installed"));

/** A string is the target of a symbolic link. */
function tarOf(files: Record<string, Buffer | string>, format = "ustar"): Buffer {
  const directory = temporaryDirectory();
  for (const [name, content] of Object.entries(files)) {
    const path = join(directory, name);
    mkdirSync(dirname(path), { recursive: true });
    if (typeof content === "string") symlinkSync(content, path);
    else writeFileSync(path, content);
  }
  return spawnSync("tar", ["-cf", "-", `--format=${format}`, "-C", directory, "."]).stdout;
}

const pathOf = (blob: Buffer) => `blobs/${digestOf(blob).replace(":", "/")}`;

function layoutOf(name: string, blobs = [image.manifest, ...image.blobs], type = manifestType) {
  const root = { ...descriptorOf(blobs[0]!, type), annotations: { "org.opencontainers.image.ref.name": name } };
  return {
    "index.json": json({ schemaVersion: 2, manifests: [root] }),
    ...Object.fromEntries(blobs.map((blob) => [pathOf(blob), blob])),
  };
}

test("an OCI archive keeps its digest, also when compressed", async () => {
  const { first } = await testCluster("a");
  const tar = tarOf(layoutOf("origin.test:5000/app:1"));
  for (const archive of [tar, gzipSync(tar), zstdCompressSync(tar)])
    expect(await first.images.import([archive.subarray(0, 1), archive.subarray(1)])).toEqual([
      { name: "origin.test:5000/app:1", digest: image.digest },
    ]);
  await first.blobs.collect();
  expect((await first.call("GET", "/v2/app/manifests/1?ns=origin.test:5000")).bytes).toEqual(image.manifest);
});

test("a given name is completed as Docker does", async () => {
  const { first } = await testCluster("a");
  const tar = tarOf(layoutOf("latest"));
  for (const [given, name] of Object.entries({
    app: "docker.io/library/app:latest",
    "team/app:2": "docker.io/team/app:2",
    "localhost/app": "localhost/app:latest",
    "revoada.internal/app:2": "revoada.internal/app:2",
    [`app:2@${image.digest}`]: `docker.io/library/app@${image.digest}`,
  }))
    expect(await first.images.import([tar], given)).toMatchObject([{ name }]);
});

test.for(["ustar", "gnu", "pax"])(
  "a Docker archive in %s format with long paths and linked layers gets a manifest",
  async (format) => {
    const { first } = await testCluster("a");
    const long = `${"d".repeat(95)}/layer.tar`;
    const files = {
      "manifest.json": json([
        { Config: "config.json", Layers: [long, "link/layer.tar"], RepoTags: ["app:1", "app:2"] },
      ]),
      "config.json": image.config,
      [long]: image.layers[0]!,
      "link/layer.tar": "../real.tar",
      "real.tar": image.layers[1]!,
    };
    expect(await first.images.import([tarOf(files, format)])).toEqual(
      [1, 2].map((tag) => ({ name: `docker.io/library/app:${tag}`, digest: image.digest })),
    );
  },
);

test("an index with only one exported platform keeps its digest", async () => {
  const { first } = await testCluster("a");
  const index = json({
    schemaVersion: 2,
    manifests: [image, imageOf(2)].map(({ manifest }) => descriptorOf(manifest, manifestType)),
  });
  await first.images.import([
    tarOf(layoutOf("revoada.internal/app:1", [index, image.manifest, ...image.blobs], indexType)),
  ]);
  expect(await first.images.list()).toMatchObject([{ digest: digestOf(index) }]);
  expect(await first.outcome("GET", `/v2/app/manifests/${image.digest}`)).toBe("200");
});

test("a bad archive is refused with its cause, and leaves nothing behind", async () => {
  const { first } = await testCluster("a");
  const good = tarOf(layoutOf("app:1"));
  for (const [archive, cause] of [
    [Buffer.of(), "not a tar file"],
    [image.layers[0]!, "not a tar file"],
    [good.subarray(0, 50_000), "truncated"],
    [gzipSync(good).subarray(0, -4), "unexpected end"],
    [tarOf({ "etc/hosts": Buffer.from("a root file system") }), "no index.json or manifest.json"],
    [tarOf(layoutOf("latest")), "does not name its image"],
    [tarOf(layoutOf("App:1")), "invalid repository name"],
    [tarOf(layoutOf("app:1", [image.manifest, image.config])), "lacks blobs/sha256/"],
    [tarOf({ ...layoutOf("app:1"), [pathOf(image.config)]: Buffer.from("{}") }), "does not match its digest"],
  ] as const)
    await expect(first.images.import([archive])).rejects.toMatchObject({
      code: "CONTENT_INVALID_IMAGE",
      message: expect.stringContaining(cause),
    });
  expect([await first.images.list(), first.blobs.list()]).toEqual([[], []]);
});
