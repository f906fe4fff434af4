import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster, createNode, prescribedSolo, solo } from "@revoada/cluster";
import { expect, test, vi } from "vitest";
import { desk, type Desk } from "./desk.ts";

const policy =
  "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny, namespace: default}, spec: {}}";
const enforced = "NetworkPolicies are enforced";
const paused = "not enforced until you run revoada network-policy enforce";

const untilStatus = ({ run }: Desk, text: string) =>
  vi.waitFor(async () => expect((await run("status")).out).toContain(text), { timeout: 10_000 });

/** A node without `workloads()` stores policies and no mode, as earlier releases did. */
async function restoreEarlier({ folder, run }: Desk, body: string): Promise<void> {
  const declaration = Cluster.builder().facePureRaft("raw").strategy(prescribedSolo()).topology(solo()).declaration();
  const directory = join(folder, "earlier");
  await using earlier = await createNode({ directory, listen: "127.0.0.1:0", bootstrap: true, declaration });
  await earlier.cluster.apply({ format: "yaml", body });
  expect(await run(["snapshot", "save", "earlier.snapshot", "--data-dir", directory])).toMatchObject({ code: 0 });
  expect(await run("snapshot restore --yes earlier.snapshot")).toMatchObject({ code: 0 });
}

test("a new cluster enforces its first policy, without a warning", async () => {
  const node = await desk();
  writeFileSync(join(node.folder, "policy.yaml"), policy);
  expect(await node.run("apply -f policy.yaml")).toMatchObject({ code: 0, err: "" });
  await untilStatus(node, enforced);
});

test("the policies of an earlier release wait for the operator", async () => {
  const node = await desk();
  await untilStatus(node, enforced);
  await restoreEarlier(node, policy);
  await untilStatus(node, paused);
  expect((await node.run("network-policy enforce --dry-run")).out).toMatch(/^would enforce.*\n {2}default\/deny\n$/);
  expect((await node.run("status")).out).toContain(paused);
  await node.run("network-policy enforce");
  expect((await node.run("status")).out).toContain(enforced);
});

test("a catalog of an earlier release without policies enforces by itself", async () => {
  const node = await desk();
  await untilStatus(node, enforced);
  await node.run("network-policy pause");
  await untilStatus(node, paused);
  await restoreEarlier(node, "{apiVersion: v1, kind: Lamp, metadata: {name: desk}}");
  await untilStatus(node, enforced);
});
