import type { Formation, Member, MembershipView, NodeId } from "@revoada/fabric";
import { describe, expect, test } from "vitest";
import { pendingUpgrade, releaseOf, upgradeKeys } from "../src/releases.ts";

const member = (keys: Readonly<Record<string, string>>): Member => ({ keys: new Map(Object.entries(keys)) }) as never;
const current = member({ version: "0.4.0", commands: "20" });
const integers = "exact 64-bit integers in the Kubernetes API";
const previous = member({ version: "0.1.0", commands: "17" });

/** All members joined under a release that reports 0.1.0. */
function upgradeOf(members: Readonly<Record<string, Member | "failed" | "active">>) {
  const entries = Object.entries(members) as [NodeId, Member | string][];
  const nodes = entries.map(
    ([id, one]) => [id, { version: "0.1.0", state: one === "failed" ? one : "active" }] as const,
  );
  const heard = entries.filter(([, one]) => typeof one !== "string");
  return pendingUpgrade(
    { nodes: new Map(nodes) } as unknown as Formation,
    { members: new Map(heard) } as unknown as MembershipView,
  );
}

test.each([
  [{ version: "0.1.0" }, "0.1.0"],
  [{ version: "0.1.0", commands: "13" }, "0.2.0"],
  [{ version: "0.1.0", commands: "17" }, "0.3.0"],
  [{ version: "0.1.0", commands: "20" }, "0.4.0-pre"],
  [{ version: "0.4.0", commands: "20" }, "0.4.0"],
  [{}, undefined],
])("a member that gossips %j runs %s", (keys, release) => {
  expect(releaseOf(member(keys))).toBe(release);
});

describe("an upgrade", () => {
  test("is not pending once all members run one release, whatever they joined with", () => {
    expect(upgradeOf({ a: current, b: current })).toBeUndefined();
  });

  test("names the older members and what waits for the oldest", () => {
    expect(upgradeOf({ a: current, b: previous })).toEqual({
      version: "0.4.0",
      behind: [{ id: "b", version: "0.3.0" }],
      waiting: ["the etcd API's own history and higher limits", "restores that never reuse a revision", integers],
    });
    const older = member({ version: "0.1.0", commands: "13" });
    expect(upgradeOf({ a: current, b: previous, c: older })?.waiting).toContain("committed node names");
  });

  test("waits for a prerelease, and for no feature that it has", () => {
    const pre = member({ version: "0.1.0", commands: "20" });
    expect(upgradeOf({ a: current, b: pre })).toMatchObject({ behind: [{ id: "b" }], waiting: [integers] });
  });

  test("waits for a failed member that joined with an older release, but not for one that is yet to be heard", () => {
    expect(upgradeOf({ a: current, b: "failed", c: "active" })?.behind).toEqual([{ id: "b" }]);
  });
});

describe("the keys that move votes", () => {
  test("hide an upgrade in place from older leaders, and name it to newer ones", () => {
    const keys = upgradeKeys({ version: "0.4.0" }, { version: "0.1.0" });
    expect(Object.fromEntries(keys)).toEqual({ "in-place": "1", "upgrade-version": "0.1.0" });
  });

  test("are absent on a node that runs what it joined with", () => {
    expect(upgradeKeys({ version: "0.4.0" }, { version: "0.4.0" })).toEqual([]);
  });

  test("follow the operator's setting, also after an upgrade in place", () => {
    const keys = upgradeKeys({ version: "0.4.0", upgradeVersion: "2" }, { version: "0.1.0" });
    expect(Object.fromEntries(keys)).toEqual({ "upgrade-version": "2" });
  });
});
