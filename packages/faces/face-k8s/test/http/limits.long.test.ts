import { once } from "node:events";
import { Agent, request } from "node:https";
import { virtualClock } from "@revoada/fabric/memory";
import { afterAll, expect, test, vi } from "vitest";
import { ConcurrencyLimit, defaultLimits, LargeWriteLimit } from "../../src/http/limits.ts";
import { adminClient, created, mergePatch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace({ settings: { maxWrites: 20 } });
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());
const configMaps = "/api/v1/namespaces/default/configmaps";

test("a queued request runs when a slot frees up", async () => {
  const limit = new ConcurrencyLimit(1, virtualClock());
  const first = Promise.withResolvers<void>();
  let hasRun = false;
  void limit.run(() => first.promise);
  const second = limit.run(async () => void (hasRun = true));
  expect(hasRun).toBe(false);
  first.resolve();
  await second;
  expect(hasRun).toBe(true);
});

test("when stalled uploads fill all write slots, a write gets 429 and reads still succeed", async () => {
  const agent = new Agent({ ca: await face.access.certificateAuthority() });
  const headers = { authorization: `Bearer ${await face.access.token({ name: "a", groups: ["system:masters"] })}` };
  const responses = Array.from({ length: 21 }, () => {
    const upload = request(`${face.url}${configMaps}`, { method: "POST", agent, headers });
    upload.on("error", () => {}).write("{");
    return once(upload, "response");
  });
  const [refused] = await Promise.race(responses);
  expect(refused).toMatchObject({ statusCode: 429, headers: { "retry-after": "1" } });
  expect((await ask(configMaps)).status).toBe(200);
  agent.destroy();
  await created(ask, configMaps, { metadata: { name: "after" } });
});

test("large uploads that wait for their turn take no write slot, and free their turn when they end", async () => {
  const agent = new Agent({ ca: await face.access.certificateAuthority() });
  const authorization = `Bearer ${await face.access.token({ name: "a", groups: ["system:masters"] })}`;
  const headers = { authorization, expect: "100-continue", "content-length": 200_000 };
  const uploads = Array.from({ length: 30 }, () =>
    request(`${face.url}${configMaps}`, { method: "POST", agent, headers }).on("error", () => {}),
  );
  await Promise.all(uploads.map((upload) => once(upload, "continue")));
  await created(ask, configMaps, { metadata: { name: "beside" } });
  agent.destroy();
  const data = { value: "x".repeat(200_000) };
  await created(ask, configMaps, { metadata: { name: "large" }, data });
  expect((await ask(`${configMaps}/large`)).json["data"]).toEqual(data);
});

test.each([
  { complete: false, started: 9 },
  { complete: true, started: 8 },
])(
  "after a second, $started large writes run if their bodies are complete: $complete",
  async ({ complete, started }) => {
    const clock = virtualClock();
    const limit = new LargeWriteLimit(clock);
    const end = Promise.withResolvers<void>();
    const write = vi.fn(() => end.promise);
    const writes = Array.from({ length: 9 }, () =>
      limit.run({ headers: { "content-length": "200000" }, complete }, write),
    );
    expect(write).toHaveBeenCalledTimes(8);
    await clock.advanceAsync(1_000);
    expect(write).toHaveBeenCalledTimes(started);
    end.reject(new Error("refused"));
    await Promise.all(writes.map((one) => expect(one).rejects.toThrow("refused")));
  },
);

test("oversized headers get 431", async () => {
  expect((await ask("/api", { headers: { padding: "x".repeat(defaultLimits.headerBytes) } })).status).toBe(431);
});

test("warnings are UTF-8 and bounded in size", async () => {
  const unknown = Object.fromEntries(Array.from({ length: 5000 }, (_, index) => [`名${index}`, 1]));
  const { status, headers } = await ask(configMaps, {
    method: "POST",
    body: { metadata: { name: "odd" }, ...unknown },
  });
  expect(status).toBe(201);
  expect(Buffer.from(headers.warning!, "latin1").toString()).toContain("名0");
  expect(headers.warning!.length).toBeLessThan(8192);
});

test("a JSON patch that keeps doubling the object is refused", async () => {
  await created(ask, configMaps, { metadata: { name: "small" }, data: { a: "b" } });
  const body = Array.from({ length: 24 }, (_, index) => ({ op: "copy", from: "/data", path: `/data/${index}` }));
  const headers = { "content-type": "application/json-patch+json" };
  expect((await ask(`${configMaps}/small`, { method: "PATCH", headers, body })).status).toBe(413);
});

test("concurrent patches of one object all succeed", async () => {
  await created(ask, configMaps, { metadata: { name: "shared" } });
  await Promise.all(
    Array.from({ length: 20 }, (_, index) => ask(`${configMaps}/shared`, mergePatch({ data: { [`k${index}`]: "v" } }))),
  );
  expect(Object.keys((await ask(`${configMaps}/shared`)).json["data"]!)).toHaveLength(20);
});
