import { FabricError } from "@revoada/fabric";
import { dayMs } from "@revoada/utils";
import { expect, test } from "vitest";
import { hourMs, minuteMs } from "../src/core/history.ts";
import { keyPairIn, parseCertificate } from "../src/objects/secret.ts";
import type { RenewalInfo } from "../src/renewal-info.ts";
import { Store } from "../src/store.ts";
import { keyPair } from "./key-pair.ts";
import { certificateId, ingressIn, World } from "./world.ts";

const host = "shop.example.org";

/** Two days that begin so many days from now. */
function inDays({ clock }: World, days: number, retryAfterMs = 10 * minuteMs): RenewalInfo {
  const startMs = clock.wallMs() + days * dayMs;
  return { window: { startMs, endMs: startMs + 2 * dayMs }, retryAfterMs };
}

async function advised(days: number, retryAfterMs?: number): Promise<World> {
  const world = await World.start();
  for (const master of [world.a, world.b]) master.hasAri = true;
  const info = inDays(world, days, retryAfterMs);
  world.advise = (id) => (id === certificateId(1) ? info : inDays(world, 60));
  await world.ask("shop", host);
  await world.pass(15);
  return world;
}

test("a certificate has the id that RFC 9773 gives for its example", () => {
  const id = "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE";
  const dates = { names: [host], notBeforeMs: 0, notAfterMs: dayMs };
  expect(parseCertificate(keyPair({ ...dates, id }))?.id).toBe(id);
  expect(parseCertificate(keyPair(dates))).toEqual({ ...dates, id: undefined });
});

test("an early window sets the renewal, which names the certificate that it replaces", async () => {
  const world = await advised(20);
  const { chain } = keyPairIn((await world.secret("shop")) ?? {});
  await world.skipDays(19.9);
  expect(world.orders).toHaveLength(1);
  expect(world.b.problems()).toEqual([]);
  await world.skipDays(2.1);
  expect(world.orders).toMatchObject([{ replaces: undefined }, { replaces: chain }]);
  expect(await new Store(world.a.host).advice()).toMatchObject([{ certificate: certificateId(2) }]);
});

test("a late window does not put the renewal off beyond two thirds, when earlier releases expect it", async () => {
  const world = await advised(70);
  await world.skipDays(59.9);
  expect(world.orders).toHaveLength(1);
  await world.skipDays(0.1);
  expect(world.orders).toMatchObject([{}, { replaces: expect.any(String) }]);
});

test.for([
  [0, 6],
  [30 * minuteMs, 2],
  [6 * hourMs, 1],
] as const)("with a Retry-After of %d ms, an hour has %d questions and no write", async ([retryAfterMs, count]) => {
  const world = await advised(60, retryAfterMs);
  const revision = world.objects.revision();
  await world.pass(3_500);
  expect(world.questions).toHaveLength(count);
  expect(world.objects.revision()).toBe(revision);
});

test("another master keeps the time that was chosen", async () => {
  const world = await advised(20);
  const before = await world.status("shop");
  await world.a.stop();
  await world.pass(70);
  expect(world.questions).toHaveLength(2);
  expect(await world.status("shop")).toEqual(before);
});

test("a revoked certificate is replaced after the next question, and is not overdue meanwhile", async () => {
  const world = await advised(60);
  world.advise = (id) => inDays(world, id === certificateId(1) ? -3 : 60);
  while (world.orders.length === 1 && world.questions.length < 3) await world.pass(5);
  expect(world.questions).toHaveLength(2);
  expect(world.orders).toHaveLength(2);
  expect(world.b.problems()).toEqual([]);
});

test("an authority that always wants a renewal gets two orders a day", async () => {
  const world = await advised(60);
  world.advise = () => inDays(world, -3);
  await world.pass(1_800);
  expect(world.orders).toHaveLength(2);
  await world.skipDays(1);
  expect(world.orders).toHaveLength(4);
});

test("a certificate for other names replaces none", async () => {
  const world = await advised(60);
  await world.put(ingressIn("shop"), {
    metadata: { annotations: { "kubernetes.io/tls-acme": "true" } },
    spec: { tls: [{ hosts: [host, "www.example.org"], secretName: "tls" }] },
  });
  await world.pass();
  expect(world.orders).toMatchObject([{}, { replaces: undefined }]);
});

function unreachable(): never {
  throw new FabricError("HTTPS_FAILED", "no answer");
}

test.for([
  { cause: "lego lacks ARI", hasAri: false, advise: unreachable, questions: 0 },
  { cause: "the authority lacks ARI", hasAri: true, advise: () => undefined, questions: 1 },
  { cause: "the question fails", hasAri: true, advise: unreachable, questions: 1 },
])("if $cause, a plain order follows after two thirds", async ({ hasAri, advise, questions }) => {
  const world = await World.start();
  world.a.hasAri = hasAri;
  world.advise = advise;
  await world.ask("shop", host);
  await world.pass(1_800);
  await world.skipDays(59.9);
  expect(world.questions).toHaveLength(questions);
  expect(world.orders).toHaveLength(1);
  await world.skipDays(0.1);
  expect(world.orders).toMatchObject([{}, { replaces: undefined }]);
});
