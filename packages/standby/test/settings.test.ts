import { standbyVolumes } from "@revoada/standby";
import { parseStandbySettings } from "@revoada/workload/conventions";
import { expect, test } from "vitest";
import { parseRecord } from "../src/core/record.ts";
import { parseReport } from "../src/core/report.ts";
import { recordWith, standby } from "./situations.ts";

test("a class without parameters has one standby, copies every 10 s, and loses nothing unasked", () => {
  expect(parseStandbySettings(undefined)).toEqual({ copies: 1, intervalMs: 10_000, maxLossMs: 0 });
});

test.for([
  [{ copies: "0" }, "from 1 to 8"],
  [{ interval: "10" }, "such as 30s"],
  [{ interval: "10ms" }, "from 1s"],
  [{ maxLoss: "5s" }, "more than the interval"],
  [{ replicas: "2" }, "known: copies, interval, maxLoss"],
] as const)("the parameters %j are refused", ([parameters, message]) => {
  expect(() => parseStandbySettings(parameters)).toThrow(message);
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
