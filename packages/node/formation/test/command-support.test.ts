import type { Formation, MembershipView, NodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { commandSupport, commandsKey, commandsOf, knownCommands } from "../src/command-support.ts";

const formationOf = (...ids: string[]) => ({ nodes: new Map(ids.map((id) => [id, {}])) }) as unknown as Formation;

function viewOf(published: Record<string, string | undefined>): MembershipView {
  const members = Object.entries(published).map(([id, value]) => {
    return [id, { keys: new Map(value === undefined ? [] : [[commandsKey, value]]) }] as const;
  });
  return { members: new Map(members) } as unknown as MembershipView;
}

test.each([
  ["runs this release", true, { b: knownCommands }],
  ["runs a newer release", true, { b: "200" }],
  ["publishes nothing", false, { b: undefined }],
  ["knows fewer kinds", false, { b: "10" }],
  ["is unknown to gossip", false, {}],
])("if the other node %s, support for batches is %s", (_, expected, other) => {
  expect(commandSupport("puts")(formationOf("a", "b"), viewOf({ a: knownCommands, ...other }))).toBe(expected);
});

test.each([
  ["11", ["puts"]],
  ["12", ["puts", "fingerprints"]],
])("a node that knows the kinds up to %s leaves only %j enabled", (highest, enabled) => {
  const view = viewOf({ a: knownCommands, b: highest });
  const kinds = ["puts", "fingerprints", "hints"] as const;
  expect(kinds.filter((kind) => commandSupport(kind)(formationOf("a", "b"), view))).toEqual(enabled);
});

test("support follows the upgrade of the last node and the admission of an older one", () => {
  const supports = commandSupport("puts");
  const formation = formationOf("a", "b");
  const upgraded = viewOf({ a: knownCommands, b: knownCommands });
  expect([
    supports(formation, viewOf({ a: knownCommands, b: undefined })),
    supports(formation, upgraded),
    supports(formationOf("a", "b", "c"), upgraded),
  ]).toEqual([false, true, false]);
});

test.each([
  ["0.4.0", true],
  ["0.1.0", false],
])(
  "if gossip has dropped a failed node that was admitted with %s, support for key spaces is %s",
  (version, expected) => {
    const nodes = new Map([
      ["a", {}],
      ["b", { state: "failed", version }],
    ]);
    expect(commandSupport("spaces")({ nodes } as unknown as Formation, viewOf({ a: knownCommands }))).toBe(expected);
  },
);

test("the table of releases includes the newest kind of command", () => {
  const formation = { nodes: new Map([["a", { state: "failed", version: "999.0.0" }]]) } as unknown as Formation;
  expect(commandsOf("a" as NodeId, formation, viewOf({}))).toBe(Number(knownCommands));
});
