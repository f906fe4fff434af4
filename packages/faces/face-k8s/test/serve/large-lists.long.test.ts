import { once } from "node:events";
import { connect } from "node:http2";
import { buffer } from "node:stream/consumers";
import { TLSSocket } from "node:tls";
import { gunzipSync } from "node:zlib";
import { readYaml } from "@revoada/format/internal";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { adminClient, created } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace();
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());

/** Creates a namespace with more data than one read of the catalog returns. */
async function fill(namespace: string): Promise<string> {
  await created(ask, "/api/v1/namespaces", { metadata: { name: namespace } });
  const path = `/api/v1/namespaces/${namespace}/podtemplates`;
  const template = { spec: { containers: [{ name: "a", image: "a", args: ["é".repeat(300_000), "a\n\n"] }] } };
  for (const name of "abcdef") await created(ask, path, { metadata: { name }, template });
  return path;
}

const named = (names: string) => names.split("").map((name) => ({ metadata: { name } }));
const path = await fill("lists");

test("a page of large objects has the requested length and counts the rest", async () => {
  const { json } = await ask(`${path}?limit=4`);
  expect(json).toMatchObject({ items: named("abcd"), metadata: { remainingItemCount: 2 } });
  const token = (json["metadata"] as { continue: string }).continue;
  expect((await ask(`${path}?limit=4&continue=${token}`)).json).toMatchObject({ items: named("ef") });
});

test.each([
  { list: "a long list", query: "limit=9", encoding: "chunked" },
  { list: "an empty list", query: "labelSelector=none", encoding: undefined },
])("$list has the same content as pretty JSON and as YAML", async ({ query, encoding }) => {
  const expected = { ...(await ask(`${path}?${query}`)).json, metadata: { resourceVersion: expect.any(String) } };
  const pretty = await ask(`${path}?${query}&pretty=true`);
  expect(pretty.json).toEqual(expected);
  expect(pretty.body.toString()).toBe(`${JSON.stringify(pretty.json, undefined, 2)}\n`);
  const yaml = await ask(`${path}?${query}`, { headers: { accept: "application/yaml" } });
  expect([...readYaml(yaml.body.toString())].map(({ value }) => value)).toEqual([expected]);
  expect(yaml.headers["content-type"]).toBe("application/yaml");
  expect([pretty, yaml].map(({ headers }) => headers["transfer-encoding"])).toEqual([encoding, encoding]);
});

test("deleting a large collection returns all its objects in chunks", async () => {
  const doomed = await fill("doomed");
  const deleted = await ask(doomed, { method: "DELETE" });
  expect(deleted.json).toMatchObject({ kind: "PodTemplateList", items: named("abcdef") });
  expect(deleted.headers["transfer-encoding"]).toBe("chunked");
  expect((await ask(doomed)).json).toMatchObject({ items: [] });
});

/** Makes the server take this test's connections for those of another machine. */
function comeFromAfar(): void {
  Object.defineProperty(TLSSocket.prototype, "remoteAddress", { value: "192.0.2.1", configurable: true });
  onTestFinished(() => void Reflect.deleteProperty(TLSSocket.prototype, "remoteAddress"));
}

const accepting = (encodings: string) => ({ headers: { "accept-encoding": encodings } });

test.each(["", "/a"])("a large response at %j is compressed for a remote client that accepts gzip", async (suffix) => {
  comeFromAfar();
  const { headers, body } = await ask(`${path}${suffix}`, accepting("deflate, gzip"));
  expect(headers).toMatchObject({ "content-encoding": "gzip", vary: "Accept-Encoding" });
  const { metadata: _, ...plain } = (await ask(`${path}${suffix}`)).json;
  expect(JSON.parse(gunzipSync(body).toString())).toMatchObject(plain);
});

test("small responses, watches, loopback peers and clients that refuse gzip get no compression", async () => {
  const answers = [await ask(`${path}/a`, accepting("gzip"))];
  comeFromAfar();
  answers.push(
    await ask(`${path}?labelSelector=none`, accepting("gzip")),
    await ask(`${path}?watch=1&timeoutSeconds=1`, accepting("gzip")),
    await ask(`${path}/a`, accepting("br, gzip;q=0")),
  );
  for (const { status, headers } of answers) expect([status, headers["content-encoding"]]).toEqual([200, undefined]);
});

test("over HTTP/2, responses are still compressed after many clients have left in the middle of theirs", async () => {
  comeFromAfar();
  const session = connect(face.url, { ca: await face.access.certificateAuthority() });
  onTestFinished(() => session.destroy());
  const authorization = `Bearer ${await face.access.token({ name: "admin", groups: ["system:masters"] })}`;
  const open = () => session.request({ ":path": path, authorization, "accept-encoding": "gzip" });
  for (let count = 0; count < 10; count += 1) {
    const stream = open();
    await once(stream, "response");
    stream.destroy();
  }
  expect(JSON.parse(gunzipSync(await buffer(open())).toString())).toMatchObject({ items: named("abcdef") });
});
