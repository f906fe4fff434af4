import type { Formation, MembershipView, NodeId } from "@revoada/fabric";
import { describe, expect, test } from "vitest";
import { listNodes } from "../src/faces/cluster-nodes.ts";

describe("the list of nodes", () => {
  function listed(
    records: Readonly<Record<string, object>>,
    gossiped: Readonly<Record<string, string>>,
    committed: Readonly<Record<string, string>>,
  ): readonly string[] {
    const formation = { nodes: new Map(Object.entries(records)) } as unknown as Formation;
    const members = Object.entries(gossiped).map(([id, name]) => [
      id,
      { status: "alive", keys: new Map([["name", name]]) },
    ]);
    const view = { members: new Map(members as [string, object][]) } as unknown as MembershipView;
    const names = { of: (id: NodeId) => committed[id] || undefined, isDisplaced: (id: NodeId) => committed[id] === "" };
    return listNodes(formation, view, names).map(({ id, name }) => `${id}=${name}`);
  }

  test("believes committed names over gossip", () => {
    expect(listed({ a: {}, b: {}, c: {} }, { a: "db", b: "db" }, { b: "web", c: "db" })).toEqual([
      "c=db",
      "a=db-a",
      "b=web",
    ]);
  });

  test("has one key of a rotation, and no member whose name was taken over", () => {
    const rotating = { a: {}, b: { succeeds: "a" }, c: {} };
    const names = { a: "db", b: "db", c: "" };
    expect(listed(rotating, { a: "db", c: "db" }, names)).toEqual(["a=db"]);
    expect(listed(rotating, { a: "db", b: "db" }, names)).toEqual(["b=db"]);
  });
});
