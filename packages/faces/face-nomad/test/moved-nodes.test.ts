import { expect, test } from "vitest";
import { job, readyNode, task } from "./support/jobs.ts";
import { cluster } from "./support/simulated.ts";

const address = "192.0.2.52";
const group = (script: string) => ({
  Networks: [{ ReservedPorts: [{ Label: "http", Value: 8080 }] }],
  Services: [{ Name: "web", PortLabel: "http", Provider: "nomad" }],
  Tasks: [task(script)],
});

/** Resolves with whether the job's allocation has outlived the move of its node. */
async function outlivesMove(definition: object): Promise<boolean> {
  const nomad = await cluster("a", definition);
  const before = await nomad.liveValues("ID");
  const node = readyNode("a", "a".repeat(64));
  await nomad.store({ ...node, status: { ...node.status, addresses: [{ type: "InternalIP", address }] } });
  for (let count = 0; count < 4; count += 1) await nomad.step();
  const after = await nomad.liveValues("ID");
  expect((await nomad.get(`allocation/${after}`)).AllocatedResources.Shared.Ports).toMatchObject([{ HostIP: address }]);
  expect(await nomad.get("service/web")).toMatchObject([{ Address: address, AllocID: after }]);
  return after === before;
}

test("an allocation keeps running when its node moves, and its ports and services follow", async () => {
  expect(await outlivesMove(job({}, group("serve :$NOMAD_PORT_http")))).toBe(true);
});

test.for(["service", "system"])("one of a %s job that names the address is replaced", async (Type) => {
  expect(await outlivesMove(job({ Type }, group("serve $NOMAD_ADDR_http")))).toBe(false);
});

test("batch work is never replaced for that", async () => {
  expect(await outlivesMove(job({ Type: "batch" }, group("serve $NOMAD_ADDR_http")))).toBe(true);
});
