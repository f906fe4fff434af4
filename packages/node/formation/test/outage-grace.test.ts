import type { Formation, MembershipView } from "@revoada/fabric";
import { expect, test } from "vitest";
import { OutageGrace } from "../src/loop/outage-grace.ts";

/** Nodes are letters, voters in upper case. `A` decides. */
function cluster(names: string) {
  const records = names.split("").map((id) => [id, { state: "active", replica: id < "a" ? "voter" : "none" }] as const);
  const formation = { nodes: new Map(records) } as unknown as Formation;
  const grace = new OutageGrace();
  /** The nodes that would be evicted at a time, if gossip holds these dead. */
  return (nowMs: number, dead: string, evidence = "silent"): string => {
    const members = records.map(
      ([id]) => [id, { id, status: dead.includes(id) ? "dead" : "alive", evidence }] as const,
    );
    const view = { self: "A", members: new Map(members) } as unknown as MembershipView;
    grace.note(view, formation, nowMs);
    const judged = [...grace.apply(view, formation, nowMs).members.values()];
    return judged.flatMap(({ id, status }) => (status === "dead" ? [id] : [])).join("");
  };
}

test.each([
  ["ABCde", "Cde"],
  ["ABCDE", "DE"],
  ["Ab", "b"],
])("of %s, the loss of %s is acted on at once", (names, dead) => {
  expect(cluster(names)(0, dead)).toBe(dead);
});

test("after an outage of the whole network, silent nodes get five seconds to report", () => {
  const evicted = cluster("ABCde");
  expect([evicted(0, "BCde"), evicted(60_000, "BCde")]).toEqual(["", ""]);
  expect([evicted(60_100, "Cde"), evicted(64_900, "e"), evicted(65_000, "e")]).toEqual(["", "", "e"]);
});

test("a process that is known to have ended gets no grace period", () => {
  const evicted = cluster("ABC");
  evicted(0, "BC");
  expect(evicted(100, "C", "closed")).toBe("C");
});

test("a sole voter that hears nobody waits, but not for ever", () => {
  const evicted = cluster("Abc");
  expect([0, 29_000, 33_000, 35_000].map((nowMs) => evicted(nowMs, "bc"))).toEqual(["", "", "", "bc"]);
});
