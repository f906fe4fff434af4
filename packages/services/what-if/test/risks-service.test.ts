import { prescribedHomelab } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { TestCluster } from "@revoada/service-kit/testing";
import { risks } from "@revoada/what-if";
import { expect, test, vi } from "vitest";
import { listRisks, reportRisks, unacceptRisk } from "../src/methods.ts";
import { StandingAnswer } from "../src/risks/standing-answer.ts";

function start(): Promise<TestCluster> {
  return new TestCluster({
    services: [risks()],
    workers: ["worker"],
    extend: ({ cluster }) => ({ cluster: { ...cluster, declaration: { strategy: prescribedHomelab() } } }),
  }).start();
}

test("an acceptance that 0.6.0 has stored is removed once, also without a prediction", async () => {
  using _assessed = vi.spyOn(StandingAnswer.prototype, "get").mockResolvedValue(undefined);
  await using cluster = await start();
  const key = privateKey("risks", Buffer.from("accepted/volume/default/cache"));
  const value = Buffer.from('{"version":1,"reasons":["local-volume"]}');
  await cluster.catalog.txn({ compare: [], then: [{ type: "put", key, value }], else: [] });
  const unaccept = () => unacceptRisk.call(cluster.node("b").control, { id: "volume/default/cache" });
  expect(await unaccept()).toEqual({ id: "volume/default/cache" });
  await expect(unaccept()).rejects.toMatchObject({ code: "NODE_UNKNOWN_ID" });
});

test("the wait of a volume without maxLoss stays accepted, and says why", async () => {
  const finding = { id: "volume/default/db", nodes: ["a"], message: "", remedy: "", reasons: [] };
  using _assessed = vi.spyOn(StandingAnswer.prototype, "get").mockResolvedValue({ nodes: ["a"], findings: [finding] });
  await using cluster = await start();
  const unaccept = (id: string) => unacceptRisk.call(cluster.node("b").control, { id });
  await expect(unaccept(finding.id)).rejects.toThrow("for as long as its volume has a copy and no maxLoss");
  await expect(unaccept("volume/default/other")).rejects.toThrow("there is no accepted risk");
});

test("a restricted worker may ask the leader, but may not list the risks", async () => {
  await using cluster = await start();
  const { control } = cluster.node("worker");
  // The leader's own error shows that it has taken the request.
  cluster.leader.hasQuorum = false;
  expect((await reportRisks.call(control, { waitMs: 0 })).summary).toContain("a has no quorum");
  await expect(listRisks.call(control)).rejects.toMatchObject({ code: "CLUSTER_NODE_RESTRICTED" });
});
