import type { Formation, MembershipView } from "@revoada/fabric";
import { expect, test } from "vitest";
import { diskKey, judgeDisks } from "../src/cluster-disks.ts";

test.each([
  [["full"], "full"],
  [["full", "", ""], "ok"],
  [["full", "low", ""], "low"],
  [["full", "full", ""], "full"],
  [["full", "dead", ""], "full"],
  [["dead", "dead", ""], "ok"],
  [["low outgrown", "", ""], "low"],
  [["full outgrown", "", ""], "full"],
])("with voters that are %j, the cluster is %s", (marks, level) => {
  const nodes = new Map(marks.map((_, id) => [String(id), { replica: "voter" }]));
  const memberOf = (mark: string) => ({
    status: mark === "dead" ? "dead" : "alive",
    keys: new Map([[diskKey, mark === "dead" ? "full outgrown" : mark]]),
  });
  const members = new Map(marks.map((mark, id) => [String(id), memberOf(mark)]));
  expect(judgeDisks({ nodes } as unknown as Formation, { members } as unknown as MembershipView).level).toBe(level);
});
