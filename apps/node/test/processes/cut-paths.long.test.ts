import { conditionOf, type Node } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { bothWays, canCutMachines, CutMachines } from "./cut-machines.ts";
import { sharesCluster } from "./shared-cluster.ts";

const voters = ["a", "b", "c"];
let machines: CutMachines;

async function readinessOf(name: string): Promise<string | undefined> {
  const node = (await machines.list<Node>("Node")).find(({ metadata }) => metadata.name === name);
  return conditionOf(node?.status?.conditions, "Ready")?.reason;
}

describe.skipIf(!(await canCutMachines()))("a machine that is cut from the leader", () => {
  sharesCluster({
    start: () => (machines = new CutMachines([...voters, "d"])).start(),
    logs: () => machines.logs(),
    stop: () => machines[Symbol.asyncDispose](),
  });

  test("keeps its app, because a voter that reaches all takes the lead, and health and what-if name the pair", async () => {
    const leader = await machines.leader();
    const [home = "", third = ""] = voters.filter((name) => name !== leader);
    await machines.placeApp(home);
    const before = await machines.pod();
    await machines.cut(bothWays(leader, home));
    const pair = [leader, home].toSorted().join(" and ");
    for (const name of [leader, "d"])
      await expect.poll(() => machines.revoada(name, "health")).toContain(`${pair} do not reach each other: packets`);
    expect(await machines.revoada(third, "health")).toContain("needs attention");
    expect(await machines.leader()).toBe(third);
    expect(await machines.revoada(leader, "what-if", third)).toContain(`${pair} do not reach each other`);
    await machines.untilSteady(0, 2_000);
    expect(await machines.checkRecords()).toBe(0);
    expect((await machines.pod()).metadata.uid).toBe(before.metadata.uid);
    expect(machines.logs()[home]).not.toContain("session has expired");
    await machines.cut([]);
  });

  test("loses its app to a standby if no voter reaches all, and is ready again after the repair", async () => {
    await machines.placeApp("d");
    const leader = await machines.leader();
    const [one = "", other = ""] = voters.filter((name) => name !== leader);
    await machines.cut([...bothWays(leader, "d"), ...bothWays(one, other)]);
    await expect.poll(() => readinessOf("d")).toBe("SessionEnded");
    await machines.untilSteady(0, 2_000);
    await machines.checkRecords();
    expect(voters).toContain((await machines.pod()).spec.nodeName);
    await expect.poll(() => machines.revoada(leader, "incidents")).toMatch(/d lost its session.*shop ready on/);
    await machines.cut([]);
    await expect.poll(() => readinessOf("d")).toBe("NodeAlive");
    await expect.poll(() => machines.revoada(leader, "incidents")).toMatch(/d lost its session.*back after/);
    expect(await machines.checkRecords()).toBe(0);
  });
});
