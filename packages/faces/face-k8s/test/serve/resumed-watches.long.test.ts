import type { Clock, ResourceRef } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { afterAll, beforeAll, expect, test } from "vitest";
import { listAt, textAt } from "../../src/api/object.ts";
import { positionOf } from "../../src/api/resource-version.ts";
import { adminClient, type Client, mergePatch, watch, type WatchEvent } from "../support/client.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

const real = systemClock();
let skewMs = 0;
/** Its wall time can be moved, and it shortens the wait of a watch from a future version. */
const clock: Clock = {
  monotonicMs: () => real.monotonicMs(),
  nextTurn: (callback) => real.nextTurn(callback),
  wallMs: () => real.wallMs() + skewMs,
  schedule: (delayMs, callback) => real.schedule(delayMs === 3_000 ? 0 : delayMs, callback),
};

let face: TestFace;
let other: TestFace;
let ask: Client;

beforeAll(async () => {
  face = await startTestFace({ clock });
  other = await startTestFace({ catalog: face.catalog });
  ask = await adminClient(face);
});
afterAll(() => Promise.all([face, other].map((one) => one[Symbol.asyncDispose]())));

const path = "/api/v1/namespaces/default/configmaps";
const refOf = (name: string): ResourceRef => ({ group: "", kind: "ConfigMap", namespace: "default", name });
const versionOf = ({ object }: WatchEvent): string => object.metadata.resourceVersion ?? "";
const listVersion = async (client = ask): Promise<string> =>
  textAt((await client(path)).json, "metadata", "resourceVersion");

async function writeTogether(type: "put" | "delete", names: readonly string[], on = face): Promise<void> {
  await on.context.objects.write({ writes: names.map((name) => ({ type, ref: refOf(name), value: {} })) });
}

let markers = 0;
/** The events after a version, up to now. */
async function eventsAfter(version: string, on = face): Promise<readonly WatchEvent[]> {
  const name = `marker-${markers++}`;
  await writeTogether("put", [name], on);
  const events: WatchEvent[] = [];
  for await (const event of watch(on, `${path}?watch=1&resourceVersion=${version}`)) {
    if (event.object.metadata.name === name) break;
    if (event.object.metadata.name?.startsWith("marker-") !== true) events.push(event);
    if (event.type === "ERROR") break;
  }
  return events;
}

test("a watch resumes after any event of a transaction with exactly the rest, on any node", async () => {
  const names = ["a", "b", "c", "d"];
  const start = await listVersion();
  for (const type of ["put", "put", "delete"] as const) await writeTogether(type, names);
  const events = await eventsAfter(start);
  const versions = events.map(versionOf);
  expect(new Set(versions).size).toBe(12);
  expect(versions).toEqual(versions.toSorted((one, next) => Number(one) - Number(next)));
  for (const [index, version] of versions.entries())
    expect(await eventsAfter(version, index % 2 === 0 ? other : face)).toEqual(events.slice(index + 1));
});

test("a watch from a list repeats nothing, and its events have the versions that reads show", async () => {
  const start = await listVersion();
  await writeTogether("put", ["e", "f"]);
  const listed = await listVersion();
  expect(await eventsAfter(listed)).toEqual([]);
  for (const { object } of await eventsAfter(start))
    expect((await ask(`${path}/${object.metadata.name}`)).json).toEqual(object);
});

test("objects whose positions collide are both sent again", async () => {
  const byPosition = new Map<number, string>();
  let pair: readonly string[] = [];
  for (let index = 0; pair.length === 0; index++) {
    const position = positionOf(refOf(`n${index}`));
    const earlier = byPosition.get(position);
    if (earlier !== undefined) pair = [earlier, `n${index}`];
    byPosition.set(position, `n${index}`);
  }
  const start = await listVersion();
  await writeTogether("put", pair);
  const events = await eventsAfter(start);
  expect(events).toHaveLength(2);
  expect(await eventsAfter(versionOf(events[0] as WatchEvent))).toEqual(events);
});

test("a bare revision of an earlier release resumes a watch without loss, and conditions a write", async () => {
  await writeTogether("put", ["g", "h"]);
  const shared = String(face.catalog.revision());
  expect((await eventsAfter(shared)).map(({ type }) => type)).toEqual(["ADDED", "ADDED"]);
  const patch = mergePatch({ metadata: { resourceVersion: shared }, data: { a: "1" } });
  expect((await ask(`${path}/g`, patch)).status).toBe(200);
  expect(await eventsAfter(String(face.catalog.revision()))).toEqual([]);
  expect((await ask(`${path}/g`, patch)).status).toBe(409);
});

test("a watch from a version that the cluster has not reached ends with 410", async () => {
  const events = await eventsAfter(String(face.catalog.revision() + 100));
  expect(events).toMatchObject([{ type: "ERROR", object: { code: 410, reason: "Expired" } }]);
});

test("a continue token expires five minutes after the first page, and offers the rest", async () => {
  await writeTogether("put", ["x", "y"]);
  const count = listAt((await ask(path)).json, "items").length;
  const first = await ask(`${path}?limit=1`);
  skewMs += 301_000;
  const expired = await ask(`${path}?limit=1&continue=${textAt(first.json, "metadata", "continue")}`);
  expect(expired.status).toBe(410);
  const second = await ask(`${path}?limit=1&continue=${textAt(expired.json, "metadata", "continue")}`);
  expect(second.json["metadata"]).toMatchObject({ remainingItemCount: count - 2 });
});
