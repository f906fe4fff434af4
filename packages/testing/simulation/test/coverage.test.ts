import { expect, test } from "vitest";
import { Flags } from "../src/cli/flags.ts";
import { simulatorNamed } from "../src/cli/simulators.ts";

test.each([
  { nodes: 3, gaps: ["crashes"] },
  { nodes: 4, gaps: ["crashes", "promotions", "removals"] },
  { nodes: 5, gaps: ["crashes", "promotions", "removals", "limitedNodes"] },
])("a cluster of $nodes must cover only the events that its size allows", ({ nodes, gaps }) => {
  const totals = { elections: 1, crashes: 0, promotions: 0, removals: 0, limitedNodes: 0 };
  const flags = new Flags(["--nodes", String(nodes)], ["nodes N"]);
  expect(simulatorNamed("cluster").coverageGaps?.(totals, flags)).toEqual(gaps);
});
