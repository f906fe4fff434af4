import { NodeRestrictedError } from "@revoada/fabric/internal";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test, vi } from "vitest";
import { digestOf, imageOf, manifestType, serve, testCluster } from "./cluster-kit.ts";

const image = imageOf(1);
const layer = image.layers[0]!;
const tagPath = "/v2/library/app/manifests/v1?ns=origin.test";
const layerPath = `/v2/library/app/blobs/${digestOf(layer)}?ns=origin.test`;

/** A cluster that mirrors a registry which, like Docker Hub, wants a token and redirects downloads to a store that refuses it. */
async function mirroring(zones: string, preferred?: string) {
  const origin = { image, downloads: 0, fault: "", limited: "^$" };
  const find = (id: string) =>
    id === "v1"
      ? origin.image.manifest
      : [origin.image.manifest, ...origin.image.blobs].find((blob) => digestOf(blob) === id);
  const store = await serve(({ url = "", headers }, response) => {
    const bytes = find(url.slice(1))!;
    origin.downloads++;
    if (headers.authorization !== undefined) response.writeHead(400).end();
    else if (origin.fault === "cuts off") response.write(bytes.subarray(1), () => response.destroy());
    else response.end(origin.fault === "corrupts" ? bytes.subarray(1) : bytes);
  });
  const registry: string = await serve(({ url = "", method, headers }, response) => {
    const id = url.split("/").at(-1)!;
    if (origin.fault === "down") response.writeHead(503).end();
    else if (new RegExp(origin.limited).test(`${method} ${url}`)) response.writeHead(429).end();
    else if (url === "/auth?service=hub&scope=repository%3Alibrary%2Fapp%3Apull") response.end('{"token":"granted"}');
    else if (headers.authorization !== "Bearer granted")
      response.writeHead(401, { "www-authenticate": `Bearer realm="${registry}/auth",service="hub"` }).end();
    else if (find(id) === undefined) response.writeHead(404).end();
    else if (method === "HEAD") response.writeHead(200, { "docker-content-digest": digestOf(find(id)!) }).end();
    else response.writeHead(307, { location: `${store}/${id}` }).end();
  });
  return {
    origin,
    registry,
    ...(await testCluster(zones, {
      mirrors: new Map([["origin.test", preferred === undefined ? registry : [preferred, registry]]]),
    })),
  };
}

test("five nodes that pull at once download each part from the origin once", async () => {
  const { nodes, origin } = await mirroring("aaaaa");
  const pulls = nodes.map(async ({ call }) => {
    expect(await call("GET", tagPath)).toMatchObject({
      bytes: image.manifest,
      headers: { "content-type": manifestType },
    });
    expect((await call("GET", layerPath)).bytes.equals(layer)).toBe(true);
  });
  await Promise.all(pulls);
  expect(origin.downloads).toBe(2);
});

test("a tag follows the origin, and keeps its last image while the origin is down", async () => {
  const { first, last, origin } = await mirroring("aa");
  await first.call("GET", tagPath);
  origin.image = imageOf(2);
  expect((await first.call("GET", tagPath)).bytes).toEqual(origin.image.manifest);
  origin.fault = "down";
  expect((await last.call("GET", "/v2/origin.test/library/app/manifests/v1")).bytes).toEqual(origin.image.manifest);
  expect(await last.outcome("GET", layerPath)).toBe("502 UNAVAILABLE");
});

test("a node with a limited role downloads for no other node", async () => {
  const { nodes, first, last } = await mirroring("aaaaa");
  for (const { member } of nodes.slice(1)) Object.assign(member, { isLimited: true });
  for (const blob of image.blobs) await last.call("GET", `/v2/library/app/blobs/${digestOf(blob)}?ns=origin.test`);
  expect(nodes.slice(1, -1).flatMap(({ blobs }) => blobs.list())).toEqual([]);
  expect(first.blobs.list()).toHaveLength(image.blobs.length);
});

test("a node that may record nothing keeps its last image while the origin is down", async () => {
  const { first, origin, catalog } = await mirroring("a");
  vi.spyOn(catalog, "txn").mockRejectedValue(new NodeRestrictedError("write"));
  await first.call("GET", tagPath);
  origin.fault = "down";
  expect((await first.call("GET", tagPath)).bytes).toEqual(image.manifest);
});

test.for(["corrupts", "cuts off"])("a layer that the origin %s is neither served nor stored", async (fault) => {
  const { first, origin } = await mirroring("a");
  origin.fault = fault;
  expect([await first.outcome("GET", layerPath), first.blobs.list()]).toEqual(["502 UNAVAILABLE", []]);
});

test("missing and private images get 404, so that the runtime asks the origin itself", async () => {
  const { first } = await mirroring("a");
  for (const path of [tagPath.replace("v1", "v2"), tagPath.replace("library", "private")])
    expect(await first.outcome("GET", path)).toBe("404 MANIFEST_UNKNOWN");
});

test("an evicted layer is downloaded again", async () => {
  const { first, origin } = await mirroring("a");
  await first.call("HEAD", layerPath);
  expect(await first.blobs.collect()).toBe(1);
  expect([await first.outcome("GET", layerPath), origin.downloads]).toEqual(["200", 2]);
});

test("an image pushed under the origin's name takes precedence", async () => {
  const { first, origin } = await mirroring("a");
  expect(await first.outcome("HEAD", `/v2/origin.test/library/app/blobs/${digestOf(layer)}`)).toBe("404");
  await first.push("origin.test/library/app", "v1", imageOf(2));
  expect([(await first.call("GET", tagPath)).bytes, origin.downloads]).toEqual([imageOf(2).manifest, 0]);
});

test.for([
  { status: 503, requests: 1 },
  { status: 404, requests: 2 },
])("a pull goes to the second registry if the first answers $status", async ({ status, requests }) => {
  let asked = 0;
  const preferred = await serve((_request, response) => {
    asked += 1;
    response.writeHead(status).end();
  });
  const { first } = await mirroring("a", preferred);
  expect([(await first.call("GET", tagPath)).bytes, asked]).toEqual([image.manifest, requests]);
});

test("a registry that redirects to another gets its images with the token of that one", async () => {
  const { registry } = await mirroring("a");
  const seen: unknown[] = [];
  const front = await serve(({ url = "", headers }, response) => {
    seen.push(headers.authorization);
    response.writeHead(307, { location: registry + url.replace("/alias/", "/library/") }).end();
  });
  const { first } = await testCluster("a", { mirrors: new Map([["origin.test", front]]) });
  expect((await first.call("GET", tagPath.replace("library", "alias"))).bytes).toEqual(image.manifest);
  expect((await first.call("GET", layerPath.replace("library", "alias"))).bytes.equals(layer)).toBe(true);
  expect(new Set(seen)).toEqual(new Set([undefined]));
});

test.for(["/v2/", "GET /v2/"])("a rate limit on %s is passed on, and the last image stays", async (limited) => {
  const { first, last, origin } = await mirroring("aa");
  await first.call("GET", tagPath);
  Object.assign(origin, { image: imageOf(2), limited });
  expect(await last.outcome("GET", tagPath)).toBe("429 TOOMANYREQUESTS");
  const cached = await last.call("GET", tagPath, undefined, { "cache-control": "only-if-cached" });
  const pinned = await last.call("GET", tagPath.replace("v1", image.digest));
  expect([cached.bytes, pinned.bytes]).toEqual([image.manifest, image.manifest]);
});

test("a rate limit of the token service is passed on", async () => {
  const { first, origin } = await mirroring("a");
  origin.limited = "/auth";
  expect(await first.outcome("GET", tagPath)).toBe("429 TOOMANYREQUESTS");
});

test("a client that wants the origin's own answer gets no earlier one", async () => {
  const { first, origin } = await mirroring("a");
  await first.call("GET", tagPath);
  origin.fault = "down";
  expect(await first.outcome("GET", tagPath, undefined, { "cache-control": "no-cache" })).toBe("502 UNAVAILABLE");
});

/** Two nodes pull the layer from origins that send half of their body, and the rest once each client has got some bytes. */
async function pullSlowly(...bodies: readonly Buffer[]) {
  const clock = virtualClock();
  const release = Promise.withResolvers<void>();
  let downloads = 0;
  const origins = bodies.map((body) =>
    serve((_request, response) => {
      downloads += 1;
      response.write(body.subarray(0, body.length / 2));
      void release.promise.then(() => response.end(body.subarray(body.length / 2)));
    }),
  );
  const { nodes } = await testCluster("aa", { clock, mirrors: new Map([["origin.test", await Promise.all(origins)]]) });
  const pulls = nodes.map(({ url }) => {
    const chunks: Uint8Array[] = [];
    const read = async () => {
      for await (const chunk of (await fetch(url + layerPath)).body!) chunks.push(chunk as Uint8Array);
      return Buffer.concat(chunks).equals(layer) ? "whole" : "wrong";
    };
    return { chunks, outcome: read().catch(() => "broken off") };
  });
  await expect.poll(() => downloads).toBe(1);
  const countAfterSecond = async () => {
    await clock.advanceAsync(1_000);
    return Math.min(...pulls.map(({ chunks }) => Buffer.concat(chunks).length));
  };
  await expect.poll(countAfterSecond).toBeGreaterThan(2);
  release.resolve();
  const outcomes = await Promise.all(pulls.map(({ outcome }) => outcome));
  return { outcomes, downloads, stored: nodes.flatMap(({ blobs }) => blobs.list()).length };
}

test("a slow layer begins to arrive on every node before it is whole, and is downloaded once", async () => {
  expect(await pullSlowly(layer)).toEqual({ outcomes: ["whole", "whole"], downloads: 1, stored: 2 });
});

test("a slow layer that turns out wrong is neither completed nor stored", async () => {
  expect(await pullSlowly(Buffer.alloc(layer.length))).toMatchObject({
    outcomes: ["broken off", "broken off"],
    stored: 0,
  });
});

test("a response that began with one origin's wrong bytes is not completed from another", async () => {
  expect((await pullSlowly(Buffer.alloc(layer.length), layer)).outcomes).toEqual(["broken off", "broken off"]);
});
