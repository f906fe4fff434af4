import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Cluster, createNode, type NodeService, prescribedSolo, solo } from "@revoada/cluster";
import { type LogFields, type Logger, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { controlClient } from "@revoada/face-pure-raft";
import { retry } from "@revoada/utils";
import { expect, onTestFinished, test } from "vitest";

function place(topology = solo()) {
  const parent = mkdtempSync(join(tmpdir(), "revoada-test-"));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const declaration = Cluster.builder().facePureRaft("raw").strategy(prescribedSolo()).topology(topology).declaration();
  return { directory: join(parent, "node"), listen: "127.0.0.1:0", bootstrap: true, declaration };
}

test("a service whose retries keep failing fails health until one succeeds", async () => {
  const clock = virtualClock();
  const room: { lamps?: string[] } = {};
  const service: NodeService = {
    name: "lamps",
    create: () => ({
      start: ({ logger, signal }) =>
        void retry("failed to count", { clock, logger, signal }, async () => (room.lamps as string[]).length),
    }),
  };
  const options = place();
  await using _ = await createNode({ ...options, services: [service] });
  await using client = await controlClient(join(options.directory, "control.sock"));
  await clock.advanceAsync(40_000);
  expect(await client.call("health", null)).toMatchObject({
    ok: false,
    problems: [{ subject: "task", message: expect.stringMatching(/failed to count.*reading 'length'/) }],
  });
  room.lamps = [];
  await clock.advanceAsync(5_000);
  expect(await client.call("health", null)).not.toHaveProperty("problems");
});

test("what a topology throws is logged with the topology, the method and the cause", async () => {
  const cause = new TypeError("no labels");
  const assign = () => {
    throw cause;
  };
  const warnings = new Map<string, LogFields | undefined>();
  const logger: Logger = {
    ...silentLogger,
    warn: (message, fields) => void warnings.set(message, fields),
    child: () => logger,
  };
  await using _ = await createNode({ ...place({ ...solo(), name: "tiers", assign }), logger });
  await expect
    .poll(() => warnings.get("reconciliation failed")?.["error"])
    .toMatchObject({
      code: "TOPOLOGY_BROKEN",
      message: "topology tiers failed in assign: TypeError: no labels",
      cause,
    });
});
