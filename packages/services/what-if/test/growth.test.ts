import { prescribedHomelab, prescribedSolo, type ServiceHost } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { NodeRisks } from "../src/risks/node-risks.ts";

test.for([
  [3, true, prescribedSolo()],
  [2, false, prescribedSolo()],
  [3, false, prescribedHomelab()],
] as const)("a late answer for %i machines names the single voter: %s", async ([count, isNamed, strategy]) => {
  const clock = virtualClock();
  const members = new Map(Array.from({ length: count }, (_, id) => [id, { state: "active" }]));
  const host = {
    clock,
    signal: new AbortController().signal,
    node: { id: "follower" },
    cluster: { declaration: { strategy }, catalog: () => ({}) },
    nodes: { leader: () => "leader", formation: () => ({ nodes: members }) },
    transport: { request: () => Promise.withResolvers().promise },
  };
  const report = new NodeRisks(host as unknown as ServiceHost).report({ waitMs: 100, afterLeave: false });
  await clock.advanceAsync(1_000);
  const { summary } = await report;
  expect(summary).toContain("it is being checked");
  expect(summary.includes("strategy apply homelab")).toBe(isNamed);
});
