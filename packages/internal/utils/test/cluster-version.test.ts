import { expect, test } from "vitest";
import { clusterAllows, memberAllows, ownVersion, releaseOfBuild, versionOfRelease } from "../src/cluster-version.ts";

const member = (facts: Readonly<Record<string, string>>) => ({ facts: new Map(Object.entries(facts)) });
const current = member({ version: "0.6.0", "member-version": "7" });
const raised = member({ version: "0.6.0", "member-version": "7", "cluster-version": "7" });
const previous = member({ version: "0.6.0" });
const unheard = member({ zone: "attic" });

test.each([
  ["all members run this version", [current, current], true],
  ["a member runs the release before", [current, previous], false],
  ["a member has not been heard", [current, unheard], false],
  ["a member has not been heard since the version was committed", [raised, unheard], true],
  ["an older member has joined since", [raised, previous], false],
])("a feature of this version, when %s", (_name, members, isAllowed) => {
  expect(clusterAllows({ list: () => members }, "backupPaths")).toBe(isAllowed);
});

test("one member lacks a feature only if it is known to be older", () => {
  expect([current, previous, unheard].map((one) => memberAllows(one, "backupPaths"))).toEqual([true, false, true]);
});

test("a build between two releases is not taken for the last one", () => {
  expect(versionOfRelease(releaseOfBuild(`0.${ownVersion - 1}.2`))).toBe(ownVersion);
  expect(releaseOfBuild(`0.${ownVersion}.1`)).toBe(`0.${ownVersion}.1`);
});
