import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Cluster, createNode, type NodeService, prescribedSolo, solo } from "@revoada/cluster";
import { serviceKey } from "@revoada/fabric";
import { controlClient } from "@revoada/face-pure-raft";
import { expect, onTestFinished, test, vi } from "vitest";

const declaration = Cluster.builder().facePureRaft("raw").strategy(prescribedSolo()).topology(solo()).declaration();

function place() {
  const parent = mkdtempSync(join(tmpdir(), "revoada-test-"));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  return { directory: join(parent, "node"), listen: "127.0.0.1:0", bootstrap: true, declaration };
}

test("a start that rejects fails the node's start, and the services before it are disposed of", async () => {
  const dispose = vi.fn<() => Promise<void>>();
  const services: NodeService[] = [
    { name: "fans", create: () => ({ start: async () => ({ [Symbol.asyncDispose]: dispose }) }) },
    { name: "lamps", create: () => ({ start: () => Promise.reject(new Error("no socket")) }) },
  ];
  await expect(createNode({ ...place(), services })).rejects.toThrow("the service lamps failed: no socket");
  expect(dispose).toHaveBeenCalledOnce();
});

test("a service streams answers, is audited despite a rule that throws, refuses a leave, and cleans up once", async () => {
  const steps: string[] = [];
  const lamps: NodeService = {
    name: "lamps",
    create: () => ({
      start: () => undefined,
      methods: [
        {
          name: "lamps.list",
          audit: { input: (order) => ({ resource: (order as { room: string }).room }) },
          async *stream(_, { host }) {
            yield { node: host.node.name, broken: undefined };
          },
        },
      ],
      beforeLeave: () => Promise.reject(new Error("a lamp is on")),
      beforeStop: async (reason) => void steps.push(reason),
      afterLeave: async () => void steps.push("cleaned"),
    }),
  };
  const where = place();
  await using node = await createNode({ ...where, name: "attic", services: [lamps] });
  await using control = await controlClient(join(where.directory, "control.sock"));
  const answers: unknown[] = [];
  for await (const answer of control.stream("lamps.list", null)) answers.push(answer);
  expect(answers).toEqual([{ node: "attic" }]);
  await expect.poll(async () => (await node.searchAudit({ verb: "lamps.list" })).records).toHaveLength(1);
  expect(() => node.service(serviceKey("fans"))).toThrow("no service of this node offers fans");
  await expect(node.leave({ timeoutMs: 1000 })).rejects.toThrow("a lamp is on");
  await node.stop();
  await node.discard();
  expect(steps).toEqual(["stopped", "cleaned"]);
});
