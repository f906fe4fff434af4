import { isDeepStrictEqual } from "node:util";
import { type NodeId, prescribedDatacenter, prescribedHomelab, prescribedSolo, replicasOf } from "@revoada/fabric";
import { cluster3mnw, meshAllPeers, pair, phalanx, quorum, quorum3m, solo } from "@revoada/topology";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { FormationModel, modelNode as nodeId } from "@revoada/topology/testing";

const topologies = [
  solo(),
  pair({ minNodes: 3 }),
  quorum3m(),
  cluster3mnw(),
  meshAllPeers({ minNodes: 3 }),
  phalanx({ minNodes: 3 }),
  quorum({ masters: 5 }),
];

describe("under any history of losses and returns", () => {
  const events = fc.array(
    fc.record({
      what: fc.constantFrom("kill", "revive", "wipe", "admit", "tick"),
      who: fc.integer({ min: 1, max: 9 }),
      ticks: fc.integer({ min: 0, max: 4 }),
    }),
    { maxLength: 40 },
  );

  test.each(topologies.map((topology) => [topology.name, topology] as const))(
    "%s keeps the invariants",
    async (name, topology) => {
      const strategy =
        name === "solo" ? prescribedSolo() : name === "quorum_5m" ? prescribedDatacenter() : prescribedHomelab();
      await fc.assert(
        fc.property(events, fc.integer({ min: 1, max: 9 }), (history, nodes) => {
          const world = new FormationModel({ topology, strategy });
          for (let n = 2; n <= nodes; n += 1) world.admit(n);
          world.settle();
          for (const event of history) {
            play(world, event.what, nodeId(event.who), event.who);
            for (let n = 0; n < event.ticks; n += 1) {
              world.tick();
              promises(world);
            }
          }
          world.settle();
          promises(world);
          whole(world, topology);
        }),
        { numRuns: 150 },
      );
    },
  );
});

function play(world: FormationModel, what: string, id: NodeId, n: number): void {
  const machine = world.formation.nodes.get(id);
  const voters = replicasOf(world.formation, "voter");
  if (what === "kill" && machine !== undefined) {
    // Keep a majority alive, since a history without one does not test the reactor.
    const left = voters.filter((voter) => voter !== id && world.isAlive(voter)).length;
    if (!voters.includes(id) || left > voters.length / 2) world.kill(id);
  }
  if (what === "revive" && machine !== undefined && !world.isAlive(id)) world.revive(id);
  if (what === "wipe" && machine !== undefined && !world.isAlive(id)) world.revive(id, { wiped: true });
  if (what === "admit" && machine === undefined && world.hasQuorum()) world.admit(n);
}

function promises(world: FormationModel): void {
  // Asked after each of a hundred thousand ticks: an assertion of the runner's takes longer than the reactor.
  const voters = replicasOf(world.formation, "voter");
  if (voters.length % 2 !== 1) expect.unreachable(`${voters.length} nodes vote`);
  if (!world.hasQuorum()) expect.unreachable("the voters have no quorum");
  for (const [id, record] of world.formation.nodes) {
    if (record.state === "active" && record.lastShiftMs === world.nowMs && !world.isAlive(id)) {
      expect.unreachable(`${id} was given a role although it is lost`);
    }
  }
  const once = world.decide(world.observation());
  const again = world.decide(world.observation());
  if (!isDeepStrictEqual(once, again)) expect(again).toEqual(once);
}

/** With enough nodes alive and everything settled, the shape stands. */
function whole(world: FormationModel, topology: (typeof topologies)[number]): void {
  const alive = [...world.formation.nodes].filter(([id]) => world.isAlive(id));
  if (!alive.every(([, record]) => record.state === "active" || record.state === "standby"))
    expect.unreachable("somebody alive has no place");
  const holders = new Map(
    alive.flatMap(([id, record]) => (record.role === undefined ? [] : [[id, record.role] as const])),
  );
  if (alive.length < topology.minNodes || world.rolesOf("bootstrap").length > 0) return;
  // A dead voter may keep its seat only if no node could take it. A voting arbiter cannot be a master.
  if (holders.size >= topology.minNodes && !replicasOf(world.formation, "voter").some((id) => !world.isAlive(id))) {
    expect(topology.validate(holders)).toEqual([]);
  }
}
