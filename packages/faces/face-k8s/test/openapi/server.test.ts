import { afterAll, beforeAll, expect, test } from "vitest";

import { at, textAt } from "../../src/api/object.ts";
import { ProtobufReader } from "../../src/schema/protobuf-wire.ts";
import { adminClient, type Client } from "../support/client.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

let face: TestFace;
let ask: Client;

beforeAll(async () => {
  face = await startTestFace();
  ask = await adminClient(face);
});
afterAll(() => face[Symbol.asyncDispose]());

test("a document requested by its hash is cacheable as immutable", async () => {
  const index = await ask("/openapi/v3");
  const address = textAt(index.json, "paths", "apis/apps/v1", "serverRelativeURL");
  const document = await ask(address);
  expect(document.headers).toMatchObject({ "cache-control": "public, immutable", vary: "Accept" });
  expect(Object.keys(at(document.json, "paths") as object)).toContain("/apis/apps/v1/deployments");
  const outdated = await ask("/openapi/v3/apis/apps/v1?hash=AB");
  expect([outdated.status, outdated.headers.location]).toEqual([301, address]);
});

test("a matching ETag gets 304", async () => {
  const { headers } = await ask("/openapi/v3/api/v1");
  const again = await ask("/openapi/v3/api/v1", { headers: { "if-none-match": headers.etag ?? "" } });
  expect([again.status, again.body.length]).toEqual([304, 0]);
});

test("an unknown group version has no document", async () => {
  expect((await ask("/openapi/v3/apis/example.com/v1")).status).toBe(404);
});

/** The messages that lie below a message at those field numbers. */
function messages(bytes: Uint8Array, [number, ...rest]: readonly number[]): readonly Uint8Array[] {
  if (number === undefined) return [bytes];
  const reader = new ProtobufReader(bytes);
  const found: Uint8Array[] = [];
  for (let field = reader.next(); field !== undefined; field = reader.next()) {
    if (field.number === number) found.push(...messages(reader.bytes(), rest));
    else reader.skip(field.wire);
  }
  return found;
}

test("OpenAPI v2 is served as protobuf", async () => {
  const accept = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf";
  const { headers, body } = await ask("/openapi/v2", { headers: { accept } });
  expect(headers["content-type"]).toBe("application/com.github.proto-openapi.spec.v2.v1.0+protobuf");
  const texts = (...path: readonly number[]): readonly string[] =>
    messages(body, path).map((bytes) => Buffer.from(bytes).toString());
  expect(texts(1)).toEqual(["2.0"]);
  expect(texts(8, 2, 1)).toContain("/api/v1/namespaces/{namespace}/pods/{name}");
  expect(texts(9, 1, 1)).toContain("io.k8s.api.core.v1.Pod");
  // Extensions of definitions, as YAML.
  expect(texts(9, 1, 2, 31, 2, 2)).toContain('[{"group":"","kind":"Pod","version":"v1"}]');
});
