import { standbyVolumes } from "@revoada/standby";
import {
  asStandbyVolume,
  limitBytesOf,
  maxLossAnnotation,
  noLimitBytes,
  parseStandbySettings,
  requestStateAnnotation,
  sizeLimitAnnotation,
  standbyParametersOf,
  withStandbyParameters,
} from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { parseRecord } from "../src/core/record.ts";
import { parseReport } from "../src/core/report.ts";
import { defaultTiers } from "../src/core/retention.ts";
import { hasOpenRequest, parametersFor } from "../src/requests.ts";
import { recordWith, standby } from "./situations.ts";

test("a class without parameters has one standby, copies every 10 s, and loses nothing unasked", () => {
  expect(parseStandbySettings(undefined)).toEqual({ copies: 1, intervalMs: 10_000, maxLossMs: 0 });
});

test.for([
  [{ copies: "-1" }, "from 0 to 8"],
  [{ copies: "" }, "from 0 to 8"],
  [{ copies: "0", maxLoss: "1m" }, "a failover needs a copy"],
  [{ history: "on" }, '"off", or periods and spans'],
  [{ history: "1h for 1d," }, '"off", or periods and spans'],
  [{ history: "1d for 1h" }, "a span that is no shorter"],
  [{ history: "0s for 1h" }, "at least 1s"],
  [{ history: "1h for 7d" }, "at most 100 points"],
  [{ interval: "10" }, "such as 30s"],
  [{ interval: "10ms" }, "from 1s"],
  [{ maxLoss: "5s" }, "more than the interval"],
  [{ replicas: "2" }, "known: adjustable, copies, history, interval, maxLoss"],
] as const)("the parameters %j are refused", ([parameters, message]) => {
  expect(() => parseStandbySettings(parameters)).toThrow(message);
});

test("the parameter history stays out of the options of a volume, which earlier releases read strictly", () => {
  const parameters = { copies: "2", history: "1d for 1w, 1h for 1d" };
  const volume = asStandbyVolume({ metadata: { name: "pv" } } as never, { id: "pvc-1", primary: "a", parameters });
  const moved = asStandbyVolume(volume, { id: "pvc-1", primary: "b" });
  expect(moved.spec?.flexVolume?.options).toEqual({ id: "pvc-1", copies: "2" });
  expect(parseStandbySettings(standbyParametersOf(moved)).history).toEqual(defaultTiers);
  expect(standbyParametersOf(withStandbyParameters(moved, {}))).toEqual({});
});

test("a rate of 0 is refused", () => {
  expect(() => standbyVolumes({ bytesPerSecond: 0 })).toThrow("at least 16 KiB");
});

test("a report with a path for a snapshot is refused", () => {
  expect(() => parseReport(standby(1, { snapshots: ["../live-1"] }), "report")).toThrow("the name of a snapshot");
});

test("a record of the first format is read", () => {
  const stored = `{"id":"pvc-1","claim":{"namespace":"shop","name":"db"},"sizeBytes":1073741824,
    "settings":{"copies":1,"intervalMs":10000,"maxLossMs":60000},"primary":"a","term":1,"since":1,"isStopping":false,
    "standbys":[{"node":"b","snapshot":"1-5-00000000","atMs":0}],"forks":[],"retired":[],
    "isSearching":false,"isLossAccepted":false,"isDeleted":false,"problems":[]}`;
  expect(parseRecord(JSON.parse(stored), "spec")).toEqual(recordWith());
});

const adjustable = { copies: "auto", adjustable: "true" };
const claimWith = (annotations: Record<string, string>) =>
  ({ metadata: { name: "data", annotations }, spec: { resources: { requests: { storage: "5Gi" } } } }) as never;
const classWith = (parameters: Record<string, string>) => ({ metadata: { name: "one" }, parameters }) as never;
const volumeWith = (parameters: Record<string, string>) =>
  asStandbyVolume({ metadata: { name: "pv" }, spec: { capacity: { storage: "5Gi" } } } as never, {
    id: "pvc-1",
    primary: "a",
    parameters,
  });
const wishes = { [sizeLimitAnnotation]: "1Gi", [maxLossAnnotation]: "45s" };

test("a claim chooses the limit and maxLoss of an adjustable class, and of no other", () => {
  const own = parametersFor(claimWith(wishes), classWith(adjustable));
  expect(parseStandbySettings(own)).toEqual({ copies: 1, intervalMs: 3_000, maxLossMs: 45_000 });
  expect(limitBytesOf(volumeWith(own))).toBe(2 ** 30);
  const fixed = parametersFor(claimWith(wishes), classWith({ maxLoss: "5m" }));
  expect(parseStandbySettings(fixed).maxLossMs).toBe(300_000);
  expect(limitBytesOf(volumeWith(fixed))).toBe(5 * 2 ** 30);
});

test("a claim that asks an adjustable class for nothing has no limit, and an optional copy", () => {
  const own = parametersFor(claimWith({}), classWith(adjustable));
  expect(parseStandbySettings(own)).toEqual({ copies: 1, intervalMs: 10_000, maxLossMs: 0, isCopyOptional: true });
  expect(limitBytesOf(volumeWith(own))).toBe(noLimitBytes);
});

test.each([
  [{ [sizeLimitAnnotation]: "1Mi" }, adjustable, "a size from 16Mi"],
  [{ [maxLossAnnotation]: "soon" }, adjustable, "a duration"],
  [{}, { ...adjustable, maxLoss: "1m" }, "leaves maxLoss and limit to its claims"],
])("a claim with %o gets no volume of the class %o", (annotations, parameters, message) => {
  expect(() => parametersFor(claimWith(annotations), classWith(parameters))).toThrow(message);
});

test("a refused request is open again once the claim asks for something else, or asks anew", () => {
  const volume = volumeWith(adjustable);
  const refused = JSON.stringify({ phase: "refused", wish: "1Gi 45s" });
  expect(hasOpenRequest(claimWith({}), volume)).toBe(false);
  expect(hasOpenRequest(claimWith(wishes), volumeWith({}))).toBe(false);
  expect(hasOpenRequest(claimWith(wishes), volume)).toBe(true);
  expect(hasOpenRequest(claimWith({ ...wishes, [requestStateAnnotation]: refused }), volume)).toBe(false);
  expect(hasOpenRequest(claimWith({ [requestStateAnnotation]: refused }), volume)).toBe(true);
  expect(hasOpenRequest(claimWith({ ...wishes, [requestStateAnnotation]: "again" }), volume)).toBe(true);
  const failed = claimWith({ ...wishes, [requestStateAnnotation]: '{"phase":"refused","hasStoppedPods":true}' });
  expect(hasOpenRequest(failed, { ...volume, spec: { local: { path: "/data" } } })).toBe(false);
});
