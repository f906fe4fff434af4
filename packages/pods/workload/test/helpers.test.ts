import { parseQuantity } from "@revoada/utils";
import { type LabelSelector, matchesLabels, objectOf, type Pod } from "@revoada/workload/objects";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { isSingletonPod, reachedPort } from "../src/contract/pod-marks.ts";
import { countedEvent, eventName, type EventRecord } from "../src/events/event-record.ts";
import { resolveIntOrPercent } from "../src/helpers/int-or-string.ts";
import { timeOf, timestamp } from "../src/helpers/time.ts";

const pod: Pod = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "web-1", namespace: "shop", uid: "u1" },
  spec: { containers: [] },
};

describe("an amount", () => {
  test.each([
    ["500m", 0.5],
    ["1.5", 1.5],
    ["128Mi", 134_217_728],
    ["1e3", 1000],
    ["2k", 2000],
    [3, 3],
  ])("%s is %d", (text, expected) => expect(parseQuantity(text)).toBe(expected));

  test.each(["", "a", "1 Mi", "1KB", "--1"])("%j is invalid", (text) => expect(parseQuantity(text)).toBeUndefined());
});

describe("a number or percentage", () => {
  test.each([
    [2, "up", 2],
    ["25%", "up", 1],
    ["25%", "down", 0],
    ["3", "down", 3],
  ] as const)("%s of 3, rounded %s, is %d", (value, round, expected) =>
    expect(resolveIntOrPercent(value, 3, round)).toBe(expected),
  );
  test("an invalid string resolves to undefined", () => expect(resolveIntOrPercent("many", 3)).toBeUndefined());
});

describe("a selector", () => {
  const labels = { app: "web", tier: "front" };
  test.each<[string, LabelSelector | undefined, boolean]>([
    ["that is absent matches nothing", undefined, false],
    ["that is empty matches everything", {}, true],
    ["with equal labels matches", { matchLabels: { app: "web" } }, true],
    ["with another value does not match", { matchLabels: { app: "db" } }, false],
    ["In matches a listed value", { matchExpressions: [{ key: "app", operator: "In", values: ["web"] }] }, true],
    ["NotIn matches a missing label", { matchExpressions: [{ key: "x", operator: "NotIn", values: ["a"] }] }, true],
    ["Exists does not match a name of Object", { matchExpressions: [{ key: "toString", operator: "Exists" }] }, false],
    ["DoesNotExist does not match a label", { matchExpressions: [{ key: "app", operator: "DoesNotExist" }] }, false],
  ])("%s", (_title, selector, expected) => expect(matchesLabels(selector, labels)).toBe(expected));
});

test("an object has the name that it is stored under, whatever its content says", () => {
  const ref = { group: "apps", kind: "Deployment", namespace: "shop", name: "web" };
  expect(objectOf({ ref, value: { metadata: { name: "other", labels: {} } } })).toEqual({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "web", namespace: "shop", labels: {} },
  });
});

test("a repeated event increments its count", () => {
  const record: EventRecord = { about: pod, type: "Warning", reason: "Failed", message: "no", component: "agent" };
  const first = countedEvent(undefined, record, 0);
  const second = countedEvent(first, record, 60_000);
  expect(second).toMatchObject({
    metadata: { name: eventName(record), namespace: "shop" },
    count: 2,
    firstTimestamp: "1970-01-01T00:00:00Z",
    lastTimestamp: "1970-01-01T00:01:00Z",
  });
  expect(eventName({ ...record, message: "yes" })).not.toBe(eventName(record));
});

test("a pod of a StatefulSet must not run twice unless it says so", () => {
  const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name: "db", uid: "u", controller: true };
  const owned: Pod = { ...pod, metadata: { ...pod.metadata, ownerReferences: [owner] } };
  const released: Pod = {
    ...owned,
    metadata: { ...owned.metadata, annotations: { "revoada.dev/singleton": "false" } },
  };
  expect([pod, owned, released].map(isSingletonPod)).toEqual([false, true, false]);
});

test("a container port is reached where the agent says, else at its own number", () => {
  const annotated: Pod = {
    ...pod,
    metadata: { ...pod.metadata, annotations: { "revoada.dev/ports": '{"80/TCP":4321}' } },
  };
  expect([reachedPort(annotated, 80), reachedPort(annotated, 81), reachedPort(pod, 80)]).toEqual([4321, 81, 80]);
});

test("a time is written and read as Date does, over all years of four digits", async () => {
  const times = fc.integer({ min: Date.UTC(1000, 0), max: Date.UTC(9999, 11, 31) });
  await fc.assert(
    fc.property(times, (ms) => {
      const date = new Date(ms - (ms % 1000));
      expect(timestamp(date.getTime())).toBe(date.toISOString().replace(".000", ""));
      expect(timeOf(new Date(ms).toISOString())).toBe(ms);
    }),
  );
  expect(timeOf("2026-03-01T01:30:00+02:00")).toBe(Date.UTC(2026, 1, 28, 23, 30));
  expect([timeOf("today"), timeOf(undefined), timeOf("2026-03-01")]).toEqual([undefined, undefined, undefined]);
});
