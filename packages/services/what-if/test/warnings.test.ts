import { expect, test } from "vitest";
import { reportOf } from "../src/risks/report.ts";
import { type DataFacts, warningsOf } from "../src/risks/warnings.ts";

const usual: DataFacts = {
  claims: [],
  paths: [],
  hasRepository: true,
  hasSchedule: true,
  records: [],
  sessionTtlMs: 10_000,
};
const claim = (name: string) => ({ namespace: "shop", name });

function maxLossWarnings(maxLossMs: number, sessionTtlMs: number): readonly string[] {
  const record = { claim: claim("data"), settings: { copies: 1, intervalMs: 10_000, maxLossMs }, isDeleted: false };
  return warningsOf({ ...usual, records: [record], sessionTtlMs }).map(({ message }) => message);
}

test("a maxLoss is too short below the interval, 20 s and two sessions of the active strategy", () => {
  expect(maxLossWarnings(49_000, 10_000)).toEqual([expect.stringMatching(/shop\/data: .* 49s .* needs 50s/)]);
  expect(maxLossWarnings(50_000, 10_000)).toEqual([]);
  expect(maxLossWarnings(60_000, 30_000)).toEqual([expect.stringContaining("needs 90s")]);
  expect(maxLossWarnings(0, 10_000)).toEqual([]);
});

test("claims in no backup are one warning, without those that were left out on purpose", () => {
  const claims = [claim("new"), { ...claim("old"), savedMs: 1 }, { ...claim("cache"), excluded: "annotated" }];
  expect(warningsOf({ ...usual, claims })).toMatchObject([
    { message: "no backup has the data of the claim shop/new", remedy: "revoada backup create" },
  ]);
  expect(warningsOf({ ...usual, claims, hasRepository: false })[0]?.remedy).toContain("backup configure");
});

test("paths and shares in no backup are warnings too, which are unattended while nothing is scheduled", () => {
  const namespaces = ["shop"];
  const paths = [
    { name: "a:/new", path: "/new", namespaces },
    { name: "a:/old", path: "/old", namespaces, savedMs: 1 },
    { name: "nas:/media", namespaces, excluded: "an NFS volume", isUnchosen: true },
    { name: "nas:/chosen", namespaces, excluded: "left out by its app" },
  ];
  expect(warningsOf({ ...usual, paths, hasSchedule: false })).toMatchObject([
    { id: "backup/paths", reasons: ["/new"], isUnattended: true },
    { id: "backup/external", reasons: ["nas:/media"], isUnattended: true },
  ]);
  expect(warningsOf({ ...usual, paths }).filter(({ isUnattended }) => isUnattended)).toEqual([]);
});

test("a warning changes no answer, and its acceptance covers no later claim", () => {
  const accepted = new Map([["backup/claims", ["shop/a"]]]);
  const report = (...names: readonly string[]) =>
    reportOf({ nodes: ["a"], findings: [], warnings: warningsOf({ ...usual, claims: names.map(claim) }) }, accepted);
  expect(report("a").warnings).toMatchObject([{ isAccepted: true }]);
  expect(report("a", "b")).toMatchObject({
    state: "survives",
    summary: "survives the loss of any one machine",
    risks: [],
    warnings: [{ isAccepted: false }],
  });
});
