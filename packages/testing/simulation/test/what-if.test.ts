import { judge, runWhatIfSeed } from "@revoada/simulation";
import type { Outage, OutageReason } from "@revoada/what-if/internal";
import { expect, test } from "vitest";
import { whatIf } from "../src/cli/what-if.ts";

const warning = (name: string, reason: OutageReason) => ({
  outages: [{ id: `program/deployment/default/${name}`, kind: "program", reason } as Outage],
});

test.each([
  { seed: 1, event: "taints" },
  { seed: 137, event: "survivals" },
])("seed $seed: the prediction comes true, and counts among the $event", async ({ seed, event }) => {
  const { violation, totals } = await runWhatIfSeed({ seed });
  expect(violation).toBeUndefined();
  expect(totals).toMatchObject({ [event]: 1, falseAlarms: 0 });
});

test("a warning about one program does not excuse the outage of another", () => {
  expect(judge(warning("app-1", "image"), ["app-2"])).toMatchObject({ falseAlarms: ["app-1"], missed: ["app-2"] });
  expect(judge(warning("app-1", "unschedulable"), ["app-1", "app-2"]).missed).toEqual(["app-2"]);
});

test("if another program loses the race for the last room, the warning counts as wrong", () => {
  expect(judge(warning("app-1", "unschedulable"), ["quorum", "app-2"])).toEqual({
    foreseen: [],
    falseAlarms: ["app-1"],
    swapped: ["app-2"],
    missed: ["quorum"],
  });
});

test("a campaign fails once one warning in twenty is wrong", () => {
  expect([4, 5].map((falseAlarms) => whatIf.conclude?.({ warnings: 100, falseAlarms }).holds)).toEqual([true, false]);
});
