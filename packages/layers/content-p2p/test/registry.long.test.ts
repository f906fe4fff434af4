/** The workflows of the OCI distribution specification: pull, push, content discovery and content management. */
import { once } from "node:events";
import { get } from "node:http";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { systemClock } from "@revoada/fabric/node";
import { privateCatalog } from "@revoada/fabric/objects";
import { describe, expect, test } from "vitest";
import {
  descriptorOf,
  digestOf,
  imageOf,
  indexType,
  json,
  manifestType,
  registryClient,
  serve,
  testAuth,
  testCluster,
} from "./cluster-kit.ts";
import { bytesOf, code, mebibyte } from "./kit.ts";

const image = imageOf(1);
const blob = bytesOf(100_000);
const blobPath = `/v2/team/app/blobs/${digestOf(blob)}`;
const uploads = "/v2/team/app/blobs/uploads/";
const absent = digestOf(Buffer.from("absent"));

const empty = async () => (await testCluster("a")).first;
async function populated() {
  const registry = await empty();
  expect((await registry.push("team/app", "v1", image)).outcome).toBe("201");
  return registry;
}

describe("pull", () => {
  test("GET and HEAD give the digest, length and type of blobs and manifests", async () => {
    const { call } = await populated();
    for (const [path, bytes, type] of [
      [blobPath, blob, "application/octet-stream"],
      ["/v2/team/app/manifests/v1", image.manifest, manifestType],
      [`/v2/team/app/manifests/${encodeURIComponent(image.digest)}`, image.manifest, manifestType],
      ["/v2/team/app/manifests/v1?ns=revoada.internal", image.manifest, manifestType],
    ] as const) {
      const headers = {
        "docker-content-digest": digestOf(bytes),
        "content-length": String(bytes.length),
        "content-type": type,
      };
      for (const method of ["GET", "HEAD"]) expect(await call(method, path)).toMatchObject({ outcome: "200", headers });
      expect((await call("GET", path)).bytes.equals(bytes)).toBe(true);
    }
  });

  test("unknown and malformed names are answered with their error codes", async () => {
    const { outcome } = await populated();
    for (const [path, expected] of Object.entries({
      [`team/app/blobs/${absent}`]: "404 BLOB_UNKNOWN",
      [`other/blobs/${digestOf(blob)}`]: "404 BLOB_UNKNOWN",
      "team/app/manifests/v2": "404 MANIFEST_UNKNOWN",
      "team/app/manifests/.hidden": "404 MANIFEST_UNKNOWN",
      "team/app/manifests/v1?ns=registry.test": "404 MANIFEST_UNKNOWN",
      "team/app/manifests/sha256:short": "400 DIGEST_INVALID",
      "team/app/referrers/v1": "400 DIGEST_INVALID",
      "Team/manifests/v1": "400 NAME_INVALID",
      "team/tags/list": "404 NAME_UNKNOWN",
      "team/app/blobs/uploads/": "405 UNSUPPORTED",
    }))
      expect(await outcome("GET", `/v2/${path}`), path).toBe(expected);
  });

  test("a range is answered with 206, and one outside the blob with 416", async () => {
    const { call, outcome } = await populated();
    for (const [range, start, end] of [
      ["5-9", 5, 10],
      ["99990-", 99_990, 100_000],
      ["-3", 99_997, 100_000],
      ["99998-200000", 99_998, 100_000],
    ] as const) {
      const expected = {
        outcome: "206",
        headers: { "content-range": `bytes ${start}-${end - 1}/100000` },
        bytes: blob.subarray(start, end),
      };
      expect(await call("GET", blobPath, undefined, { range: `bytes=${range}` })).toMatchObject(expected);
    }
    expect(await outcome("GET", blobPath, undefined, { range: "bytes=100000-" })).toBe("416 SIZE_INVALID");
  });
});

describe("push", () => {
  test.for(["sha256", "sha512"])(
    "a streamed or monolithic upload is accepted only with its %s digest",
    async (algorithm) => {
      const { call, outcome } = await empty();
      const begin = async () => (await call("POST", uploads)).headers["location"]!;
      const digest = digestOf(blob, algorithm);
      const ofNothing = digestOf(Buffer.of(), algorithm);
      expect(await outcome("PUT", `${await begin()}?digest=${ofNothing}`, blob)).toBe("400 DIGEST_INVALID");
      expect(await outcome("HEAD", `/v2/team/app/blobs/${ofNothing}`)).toBe("404");
      const streamed = await call("PATCH", await begin(), blob);
      const created = await call("PUT", `${streamed.headers["location"]}?digest=${digest}`);
      expect([streamed.outcome, created.outcome]).toEqual(["202", "201"]);
      expect((await call("GET", created.headers["location"]!)).bytes.equals(blob)).toBe(true);
      expect(await outcome("PUT", `${await begin()}?digest=${ofNothing}`)).toBe("201");
      expect(await outcome("GET", `/v2/team/app/blobs/${ofNothing}`)).toBe("200");
    },
  );

  test("chunks out of order get 416, and the upload resumes at the reported offset", async () => {
    const { call, outcome } = await empty();
    const location = (await call("POST", uploads)).headers["location"]!;
    const [head, tail] = [
      [blob.subarray(0, 10), { "content-range": "0-9" }],
      [blob.subarray(10), { "content-range": "10-99999" }],
    ] as const;
    expect(await outcome("PATCH", location, ...tail)).toBe("416 BLOB_UPLOAD_INVALID");
    expect(await call("PATCH", location, ...head)).toMatchObject({ outcome: "202", headers: { range: "0-9" } });
    expect(await outcome("PATCH", location, ...head)).toBe("416 BLOB_UPLOAD_INVALID");
    expect(await call("GET", location)).toMatchObject({ outcome: "204", headers: { range: "0-9", location } });
    expect(await outcome("PUT", `${location}?digest=${digestOf(blob)}`, ...tail)).toBe("201");
  });

  test("a cancelled upload is unknown", async () => {
    const { call, outcome } = await empty();
    const location = (await call("POST", uploads)).headers["location"]!;
    expect([await outcome("DELETE", location), await outcome("PATCH", location, blob)]).toEqual([
      "204",
      "404 BLOB_UPLOAD_UNKNOWN",
    ]);
  });

  test("a mount links a blob of another repository, or else begins an upload", async () => {
    const { outcome } = await populated();
    const mount = (query: string) => outcome("POST", `/v2/copy/blobs/uploads/?mount=${query}`);
    expect([await mount(`${absent}&from=team/app`), await mount(digestOf(blob))]).toEqual(["202", "202"]);
    expect(await mount(`${digestOf(blob)}&from=team/app`)).toBe("201");
    expect(await outcome("GET", `/v2/copy/blobs/${digestOf(blob)}`)).toBe("200");
  });

  test("a bad manifest is refused and leaves its tag unchanged", async () => {
    const { call, outcome } = await populated();
    const path = "/v2/team/app/manifests/v1";
    for (const [manifest, expected] of [
      [imageOf(2).manifest, "400 MANIFEST_BLOB_UNKNOWN"],
      [imageOf(1, { layers: [{ digest: digestOf(blob), size: 1 }] }).manifest, "400 SIZE_INVALID"],
      [imageOf(1, { layers: [null] }).manifest, "400 MANIFEST_INVALID"],
      [imageOf(1, { mediaType: "text/html" }).manifest, "400 MANIFEST_INVALID"],
      [Buffer.from("{"), "400 MANIFEST_INVALID"],
      [Buffer.alloc(5 * mebibyte), "413 SIZE_INVALID"],
    ] as const)
      expect(await outcome("PUT", path, manifest)).toBe(expected);
    expect(await outcome("PUT", `/v2/team/app/manifests/${absent}`, image.manifest)).toBe("400 DIGEST_INVALID");
    expect((await call("GET", path)).bytes).toEqual(image.manifest);
  });

  test("a layer beyond the quota gets 507", async () => {
    const { first } = await testCluster("a", { quotaBytes: mebibyte });
    expect(await first.outcome("POST", `${uploads}?digest=${absent}`, bytesOf(4 * mebibyte))).toBe("507 DENIED");
  });
});

describe("discovery", () => {
  test("tags are listed in order, in linked pages", async () => {
    const { call } = await populated();
    const pushed = await call("PUT", `/v2/team/app/manifests/${image.digest}?tag=z&tag=a`, image.manifest);
    expect(pushed.headers["oci-tag"]).toBe("z, a");
    const page = await call("GET", "/v2/team/app/tags/list?n=2");
    expect(page.json).toEqual({ name: "team/app", tags: ["a", "v1"] });
    const next = await call("GET", /<(.*)>; rel="next"/.exec(page.headers["link"]!)![1]!);
    expect([next.json.tags, next.headers["link"]]).toEqual([["z"], undefined]);
    expect((await call("GET", "/v2/_catalog")).json).toEqual({ repositories: ["team/app"] });
  });

  test("referrers are listed and filtered, also before their subject exists", async () => {
    const { call, push } = await empty();
    const fields = { artifactType: "application/sbom", annotations: { format: "json" } };
    const subject = descriptorOf(image.manifest, manifestType);
    const sbom = imageOf(2, { ...fields, subject, layers: [] });
    const other = imageOf(3, { subject });
    for (const one of [sbom, other])
      expect((await push("app", one.digest, one)).headers["oci-subject"]).toBe(image.digest);
    expect((await call("GET", `/v2/app/referrers/${image.digest}`)).json.manifests).toHaveLength(2);
    expect(await call("GET", `/v2/app/referrers/${image.digest}?artifactType=application/sbom`)).toMatchObject({
      headers: { "content-type": indexType, "oci-filters-applied": "artifactType" },
      json: { manifests: [{ ...descriptorOf(sbom.manifest, manifestType), ...fields }] },
    });
    expect((await call("GET", `/v2/app/referrers/${absent}`)).json.manifests).toEqual([]);
  });
});

describe("deletion", () => {
  test("a tag, a manifest and a blob are each deleted once", async () => {
    const { call, outcome, push } = await populated();
    await push("team/app", "v2", image);
    for (const path of ["/v2/team/app/manifests/v1", `/v2/team/app/manifests/${image.digest}`, blobPath]) {
      expect([await outcome("HEAD", path), await outcome("DELETE", path), await outcome("HEAD", path)]).toEqual([
        "200",
        "202",
        "404",
      ]);
      expect(await outcome("DELETE", path)).toMatch(/^404/);
    }
    expect((await call("GET", "/v2/team/app/tags/list")).json.tags).toEqual([]);
  });

  test("removing an image frees its platforms and layers, except those that another one uses", async () => {
    const { push, images, blobs, call } = await populated();
    const platform = imageOf(2);
    await push("team/app", platform.digest, platform);
    const manifests = [image, platform].map(({ manifest }) => descriptorOf(manifest, manifestType));
    await push("team/app", "multi", { blobs: [], manifest: json({ schemaVersion: 2, manifests }) });
    expect((await images.list()).map(({ name }) => name)).toEqual([
      "revoada.internal/team/app:multi",
      "revoada.internal/team/app:v1",
    ]);
    await images.remove("revoada.internal/team/app:multi");
    expect([await blobs.collect(), blobs.list().length]).toEqual([4, 4]);
    await images.remove(`revoada.internal/team/app@${image.digest}`);
    expect([await blobs.collect(), (await call("GET", "/v2/_catalog")).json.repositories]).toEqual([4, []]);
    await expect(images.remove("revoada.internal/team/app:v1")).rejects.toMatchObject(code("CONTENT_NOT_FOUND"));
  });

  test("pruning removes an old image whose tag was moved, and keeps a recent one", async () => {
    let nowMs = 0;
    const { first } = await testCluster("a", { clock: { ...systemClock(), wallMs: () => nowMs } });
    for (nowMs of [1, 2, 3]) await first.push("app", "latest", imageOf(nowMs));
    expect(await first.images.prune(1)).toEqual([`revoada.internal/app@${image.digest}`]);
    expect([await first.blobs.collect(), (await first.images.list()).length]).toEqual([3, 2]);
  });

  test("a pruned image comes back from the records of a snapshot, and its tag stays moved", async () => {
    let nowMs = 1;
    const { first, catalog } = await testCluster("a", { clock: { ...systemClock(), wallMs: () => nowMs } });
    await first.push("app", "latest", image);
    const range = { start: Buffer.from("image/"), end: Buffer.from("image0") };
    const { entries } = await privateCatalog(catalog, "content").range(range);
    const saved = new Map(entries.map(({ key, value }) => [String(Buffer.from(key)), String(Buffer.from(value))]));
    const lost = () => first.held.lostImages!(new Set([image.digest]), saved);
    const { signal } = new AbortController();
    const blobs = new Map<string, Buffer>();
    for (const hash of await first.held.list()) blobs.set(hash, await buffer(first.held.read(hash, signal)));
    expect(await lost()).toEqual([]);
    nowMs = 100;
    await first.push("app", "latest", imageOf(2));
    await first.images.prune(10);
    await first.blobs.collect();

    const [found] = await lost();
    // This catalog has no leases.
    for (const hash of found!.hashes) await first.held.put(hash, Readable.from([blobs.get(hash)]), undefined as never);
    await found!.link();
    expect([await first.images.prune(10), await lost()]).toEqual([[], []]);
    expect(await first.held.list()).toEqual(expect.arrayContaining([...blobs.keys()]));
    for (const path of [`manifests/${image.digest}`, ...image.blobs.map((one) => `blobs/${digestOf(one)}`)])
      expect(await first.outcome("GET", `/v2/app/${path}`)).toBe("200");
    expect(digestOf((await first.call("GET", "/v2/app/manifests/latest")).bytes)).toBe(imageOf(2).digest);
  });

  test("a sweep releases the layer of an abandoned push only after hours", async () => {
    let nowMs = 0;
    const { first } = await testCluster("a", { clock: { ...systemClock(), wallMs: () => nowMs } });
    await first.push("team/app", "v1", { ...image, blobs: [...image.blobs, Buffer.from("abandoned")] });
    const freed: number[] = [];
    for (nowMs of [3_600_000, 7 * 3_600_000]) freed.push(await first.sweep().then(() => first.blobs.collect()));
    expect(freed).toEqual([0, 1]);
  });
});

describe("authentication", () => {
  const as = (authorization: string) => [undefined, { authorization }] as const;

  test("pushing and deleting need a push token, also on loopback", async () => {
    const { outcome } = await populated();
    for (const [method, path] of [
      ["POST", uploads],
      ["PUT", "/v2/team/app/manifests/v1"],
      ["DELETE", blobPath],
    ] as const) {
      for (const credentials of ["", "Bearer anonymous", "Bearer wrong"])
        expect(await outcome(method, path, ...as(credentials))).toBe("401 UNAUTHORIZED");
      expect(await outcome(method, path, ...as("Bearer pull"))).toBe("403 DENIED");
    }
  });

  test("the ping challenges, and the realm trades a password for a bearer token", async () => {
    const { url, call, outcome } = await empty();
    expect((await fetch(`${url}/v2/`)).headers.get("www-authenticate")).toBe(
      `Bearer realm="${url}/token",service="revoada"`,
    );
    const { token } = (await call("GET", "/token", ...as(`Basic ${btoa("me:push")}`))).json;
    expect(await outcome("POST", uploads, ...as(`Bearer ${token}`))).toBe("202");
    expect(await outcome("GET", "/token", ...as(`Basic ${btoa("me:wrong")}`))).toBe("401 UNAUTHORIZED");
  });

  test("a pull without a token works only where it is allowed, and under a loopback name", async () => {
    const open = await populated();
    const closed = registryClient(await serve(open.registry({ ...testAuth, anonymousPull: false })));
    expect(await open.outcome("HEAD", blobPath, ...as(""))).toBe("200");
    expect([
      await closed.outcome("HEAD", blobPath, ...as("")),
      await closed.outcome("HEAD", blobPath, ...as("Bearer pull")),
    ]).toEqual(["401", "200"]);
    const [response] = await once(get(open.url + blobPath, { headers: { host: "page.test" } }), "response");
    expect(response.resume().statusCode).toBe(401);
  });
});
