import type { Incident, IncidentVolume } from "@revoada/fabric";
import { expect, test } from "vitest";
import { World } from "./world.ts";

const line = "notes lost up to 13 s of writes";
const recovered = "c is lost, and the cluster has recovered";

function start(): Promise<World> {
  return World.start((world) => world.setApp("notes", "stopped", { sinceMs: 1, claims: ["notes/data"] }));
}

function volumes({ clock }: World, namespace = "notes"): readonly IncidentVolume[] {
  return [{ namespace, name: "data", node: "b", failedOverMs: clock.wallMs(), lostWritesMs: 12_936 }];
}

test("the message about a lost node names lost writes of a volume without pods, and no other follows", async () => {
  const world = await start();
  world.lose(world.c, { volumes: volumes(world) });
  expect(await world.pass(200)).toEqual([recovered]);
  expect(world.sent[0]?.lines).toContain(line);
});

test("a failover after that message gets its own, once, also under another leader", async () => {
  const world = await start();
  world.lose(world.c);
  expect(await world.pass(60)).toEqual([recovered]);
  Object.assign(world.incidents[0]!, { volumes: volumes(world) });
  expect(await world.pass(10)).toEqual([line]);
  world.cluster.elect("b");
  expect(await world.pass(200)).toEqual([]);
});

test("the title about two volumes names one, and says that there is another", async () => {
  const world = await start();
  world.lose(world.c);
  await world.pass(60);
  Object.assign(world.incidents[0]!, { volumes: [...volumes(world), ...volumes(world, "shop")] });
  expect(await world.pass(10)).toEqual([`${line}, and another lost writes too`]);
});

test("lost writes are told while their machine is excused for an ordered reboot", async () => {
  const world = await start();
  world.rebooting = "c";
  world.lose(world.c, { kind: "volume", volumes: volumes(world, "shop") });
  expect(await world.pass(200)).toEqual(["volume shop/data lost up to 13 s of writes"]);
  expect(world.sent[0]?.lines[1]).toMatch(/^failover from c at .*, volume shop\/data moved to b /);
});

test("a clean stop that has lost writes is not passed over as a restart", async () => {
  const world = await start();
  world.lose(world.c, { cause: "stopped", volumes: volumes(world) });
  world.boot(world.c);
  expect(await world.pass(200)).toEqual(["c was lost, and is back"]);
  expect(world.sent[0]?.lines).toContain(line);
});

test("lost writes that a long message cuts off follow in their own", async () => {
  const world = await start();
  const facts: Partial<Incident> = { state: "repairing", needs: Array.from({ length: 10 }, (_, at) => `Do ${at}`) };
  world.lose(world.c, { ...facts, volumes: volumes(world) });
  world.lose(world.worker, facts);
  expect(await world.pass(200)).toEqual([expect.stringContaining("(and 1 more)"), line]);
});

test("writes that were lost before the first target was added are not told", async () => {
  const world = await World.start((it) =>
    it.lose(it.c, { kind: "volume", volumes: [{ ...volumes(it)[0]!, failedOverMs: 1 }] }),
  );
  expect(await world.pass(200)).toEqual([]);
});
