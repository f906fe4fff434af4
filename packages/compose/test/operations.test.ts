import { discardDeleted, removeFromProject, undeleteVolumes } from "@revoada/compose/deploy";
import { expect, test } from "vitest";
import { HistoryCluster } from "./history-cluster.ts";

const services = { web: { image: "app:1" } };
const confirm = () => Promise.reject(new Error("it has asked"));

test("down --volumes, undelete and discard name an up that runs, and ask nothing", async () => {
  const cluster = new HistoryCluster();
  const { target } = cluster;
  let outcomes: readonly PromiseSettledResult<unknown>[] = [];
  const rollout = async () => {
    outcomes = await Promise.allSettled([
      removeFromProject(target, { deletesVolumes: true, confirm }),
      undeleteVolumes(target, { confirm }),
      discardDeleted(target, { confirm }),
    ]);
  };
  await cluster.up(services, { rollout });
  const busy = { reason: { code: "COMPOSE_BUSY", message: expect.stringContaining("compose up (started by") } };
  expect(outcomes).toMatchObject([busy, busy, busy]);
});
