import type { Formation, Member, MembershipView, NodeId } from "@revoada/fabric";
import { clusterFeatures } from "@revoada/utils";
import { describe, expect, test } from "vitest";
import { upgradeKeys } from "../src/version/gossip.ts";
import { pendingUpgrade } from "../src/version/releases.ts";

const member = (keys: Readonly<Record<string, string>>): Member => ({ keys: new Map(Object.entries(keys)) }) as never;
const current = member({ version: "0.7.0", "member-version": "7" });
const previous = member({ version: "0.6.0" });

function upgradeOf(members: Readonly<Record<string, Member | "failed" | "active">>) {
  const entries = Object.entries(members) as [NodeId, Member | string][];
  const nodes = entries.map(([id, one]) => [id, { state: one === "failed" ? one : "active" }] as const);
  const heard = entries.filter(([, one]) => typeof one !== "string");
  return pendingUpgrade(
    { nodes: new Map(nodes) } as unknown as Formation,
    { members: new Map(heard) } as unknown as MembershipView,
  );
}

describe("an upgrade", () => {
  test("is not pending once all members run one release", () => {
    expect(upgradeOf({ a: current, b: current })).toBeUndefined();
  });

  test("names the older members and what waits for them", () => {
    expect(upgradeOf({ a: current, b: previous })).toEqual({
      version: "0.7.0",
      behind: [{ id: "b", version: "0.6.0" }],
      waiting: Object.values(clusterFeatures).map(({ summary }) => summary),
    });
  });

  test("tells a build from the release whose number it still has", () => {
    const build = member({ version: "0.6.0", "member-version": "7" });
    expect(upgradeOf({ a: build, b: previous })?.behind).toEqual([{ id: "b", version: "0.6.0" }]);
  });

  test("waits for a prerelease, and for no feature that it has", () => {
    const pre = member({ version: "0.7.0-pre", "member-version": "7" });
    expect(upgradeOf({ a: current, b: pre })).toMatchObject({ behind: [{ id: "b" }], waiting: [] });
  });

  test("waits for a failed member, but not for one that is yet to be heard", () => {
    expect(upgradeOf({ a: current, b: "failed", c: "active" })?.behind).toEqual([{ id: "b" }]);
  });

  test("does not wait for a member that failed after the version was committed", () => {
    const raised = member({ version: "0.7.0", "member-version": "7", "cluster-version": "7" });
    expect(upgradeOf({ a: raised, b: "failed" })).toBeUndefined();
  });
});

describe("the keys that move votes", () => {
  test("name an upgrade in place", () => {
    expect(upgradeKeys({ version: "0.7.0" }, { version: "0.6.0" })).toEqual([["in-place", "1"]]);
  });

  test("are absent on a node that runs what it joined with", () => {
    expect(upgradeKeys({ version: "0.7.0" }, { version: "0.7.0" })).toEqual([]);
  });

  test("follow the operator's setting, also after an upgrade in place", () => {
    const keys = upgradeKeys({ version: "0.7.0", upgradeVersion: "2" }, { version: "0.6.0" });
    expect(keys).toEqual([["upgrade-version", "2"]]);
  });
});
