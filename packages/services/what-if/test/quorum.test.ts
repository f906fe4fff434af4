import { encodePaths, pathsKey } from "@revoada/utils";
import { expect, test } from "vitest";
import { assess, reportOf } from "../src/risks/report.ts";
import { app, downIn, idOf, TestCluster } from "./cluster.ts";

test("a lost voter's seat goes to a worker, and only the leader's loss pauses writes", async () => {
  const cluster = await TestCluster.of(["a", "b", "c", "d"]);
  expect((await cluster.lose("a")).quorum).toMatchObject({
    remains: true,
    remaining: ["b", "c"],
    votersAfter: ["b", "c", "d"],
    awayMs: 300,
  });
  expect((await cluster.lose("b")).quorum.awayMs).toBe(0);
});

test("three machines with one voter do not survive its loss, and singletons stop everywhere", async () => {
  const cluster = await TestCluster.of(["a", "b", "c"], 1);
  await cluster.apply(app("web"), app("db", { kind: "StatefulSet", on: "b" }), app("other", { on: "b" }));
  expect((await cluster.lose("a")).outages).toMatchObject([
    { id: "quorum", remedy: "revoada strategy apply homelab" },
    { id: "program/deployment/default/web", causedBy: "quorum" },
    { id: "program/statefulset/default/db", causedBy: "quorum" },
  ]);
});

test("a voter that is dead or cannot vote does not count", async () => {
  const cluster = await TestCluster.of();
  const unableVoters = new Map([[idOf("c"), "withholds its vote"]]);
  expect((await cluster.lose("a", { unableVoters })).outages[0]?.cause).toContain("c withholds its vote");
  expect((await cluster.lose("c", { unableVoters })).survives).toBe(true);
  cluster.dead.add("b");
  expect((await cluster.lose("a")).outages[0]?.remedy).toContain("bring b back");
});

test("a removed voter is to be replaced, not brought back", async () => {
  const cluster = await TestCluster.of();
  const nodes = { ...cluster.nodes, list: () => cluster.nodes.list().filter(({ name }) => name !== "b") };
  expect((await cluster.lose("a", { nodes })).outages[0]).toMatchObject({
    cause: expect.stringContaining("was removed"),
    remedy: "join another machine to take the vote of the removed node",
  });
});

test("new voters do not count before the log has them", async () => {
  const cluster = await TestCluster.of();
  expect(downIn(await cluster.lose("a", { logVoters: [[idOf("a")]] }))).toEqual(["quorum no-quorum"]);
});

test("a full disk is a risk if the quorum would depend on its voter", async () => {
  const cluster = await TestCluster.of();
  cluster.facts.set("c", { disk: "full" });
  const predictions = [await cluster.lose("b"), await cluster.lose("c")];
  expect(predictions).toMatchObject([{ survives: false, quorum: { remains: true } }, { survives: true }]);
  expect(reportOf(assess(predictions), new Map())).toMatchObject({
    summary: expect.stringContaining("would not survive the loss of b"),
    risks: [{ message: expect.stringContaining("writes of new data"), remedy: "free disk space on c" }],
  });
});

/** Gives all voters their results: each path works, except those between the given pairs. */
function probe(cluster: TestCluster, voters: readonly string[], ...cuts: readonly string[]): void {
  for (const from of voters) {
    const isCut = (to: string): boolean => cuts.includes(from + to) || cuts.includes(to + from);
    const results = voters.map((to) => [idOf(to), isCut(to) ? "silent" : "works"] as const);
    cluster.facts.set(from, { [pathsKey]: encodePaths(new Map(results)) });
  }
}

test("a quorum survives only if the remaining voters reach each other", async () => {
  const cluster = await TestCluster.of();
  probe(cluster, ["a", "b", "c"], "bc");
  expect(await cluster.lose("a")).toMatchObject({
    quorum: { remains: false, remaining: ["b", "c"] },
    outages: [
      {
        cause: expect.stringContaining("the remaining voters b and c do not reach each other: packets"),
        remedy: "repair the path between b and c: see revoada network check",
      },
    ],
  });
  expect(await cluster.lose("b")).toMatchObject({ survives: true, unknowns: [] });
});

test("a singleton that stops for a cut between the remaining voters names that as its cause", async () => {
  const cluster = await TestCluster.of();
  await cluster.apply(app("db", { kind: "StatefulSet", on: "b" }));
  probe(cluster, ["a", "b", "c"], "bc");
  expect((await cluster.lose("a")).outages).toMatchObject([{ id: "quorum/paths" }, { causedBy: "quorum/paths" }]);
});

test("a path that was not probed is listed as not known", async () => {
  const cluster = await TestCluster.of();
  probe(cluster, ["a", "b"]);
  expect((await cluster.lose("a")).unknowns).toEqual(["whether b reaches c: probes have no result yet"]);
});

test("a voter that no leader would reach loses its pods", async () => {
  const names = ["a", "b", "c", "d", "e"];
  const cluster = await TestCluster.of(names, 5);
  await cluster.apply(app("db", { kind: "StatefulSet", on: "e" }));
  probe(cluster, names, "be", "ce");
  expect((await cluster.lose("a")).programs).toEqual([]);
  probe(cluster, names, "be", "ce", "de");
  expect(await cluster.lose("a")).toMatchObject({
    quorum: { remains: true },
    programs: [{ outcome: "moves", from: "e" }],
  });
});
