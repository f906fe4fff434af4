import { describe, expect, test } from "vitest";
import { planFaults } from "../../src/chaos/bad-day/plan.ts";
import { judgeDay, type Day, type InjectedFault } from "../../src/chaos/bad-day/verdict.ts";

describe("the plan", () => {
  test("is decided by its seed, and a shorter one is the start of a longer one", () => {
    expect(planFaults(7, 100, 3).slice(0, 20)).toEqual(planFaults(7, 20, 3));
    expect(planFaults(8, 20, 3)).not.toEqual(planFaults(7, 20, 3));
  });

  test("has every kind in six faults, hits every node, and keeps outages within 3 s", () => {
    const faults = planFaults(7, 100, 3);
    expect(new Set(faults.slice(0, 6).map(({ kind }) => kind)).size).toBe(6);
    expect(new Set(faults.map(({ node }) => node))).toEqual(new Set([0, 1, 2]));
    expect(faults.filter(({ kind, forMs }) => kind.endsWith("outage") && forMs > 3000)).toEqual([]);
  });
});

describe("the verdict", () => {
  const start = (program: string, atMs = 0) => ({ program, node: "node-2", atMs });
  const fault: InjectedFault = {
    kind: "daemon stall",
    node: 1,
    forMs: 4000,
    restMs: 0,
    atMs: 1000,
    wasSeen: true,
    recoveryMs: 0,
  };
  const starts = ["postgres", "deployment", "deployment", "deployment", "singleton", "job-1"].map((name) =>
    start(name),
  );
  const day: Day = {
    ...{ plannedFaults: 1, faults: [fault], starts },
    ...{ jobs: [{ name: "job-1", hasSucceeded: true }], acknowledgedRows: [1, 3], storedRows: [1, 2, 3] },
  };
  const blame = "on node-2, 2.5 s after the start of fault 1 (daemon stall of n2, 4.0 s)";

  test("reports restarts of the Deployment and the singleton without failing", () => {
    const more = ["deployment", "singleton"].map((name) => start(name, 3500));
    const { findings, report } = judgeDay({ ...day, starts: [...starts, ...more] });
    expect(findings).toEqual([]);
    expect(report.slice(-5)).toEqual([
      "Jobs: 1 started, 0 without success, 0 second runs",
      "Deployment of 3 pods: 1 restarts",
      `  ${blame}`,
      "movable singleton: 1 restarts",
      `  ${blame}`,
    ]);
  });

  test.for<[string, Partial<Day>]>([
    [`PostgreSQL was restarted ${blame}`, { starts: [...starts, start("postgres", 3500)] }],
    [`job-1 ran again ${blame}`, { starts: [...starts, start("job-1", 3500)] }],
    [`job-forbid-9 ran again ${blame}`, { starts: [...starts, start("job-forbid-9"), start("job-forbid-9", 3500)] }],
    ["job-1 did not succeed", { jobs: [{ name: "job-1", hasSucceeded: false }] }],
    ["job-2 did not succeed", { jobs: [{ name: "job-2", hasSucceeded: true }] }],
    ["1 acknowledged rows are lost, the first is 3", { storedRows: [1, 2] }],
    ["fault 1 (daemon stall of n2, 4.0 s) was not seen to happen", { faults: [{ ...fault, wasSeen: false }] }],
    ["only 1 of 2 faults were injected", { plannedFaults: 2 }],
    ["no row was acknowledged", { acknowledgedRows: [] }],
    ["no Job was created", { jobs: [] }],
  ])("finds that %s", ([finding, change]) => {
    expect(judgeDay({ ...day, ...change }).findings).toEqual([finding]);
  });
});
