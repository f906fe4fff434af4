import { type FabricStrategy, prescribedDatacenter, prescribedHomelab, replicasOf } from "@revoada/fabric";
import { topologyStrategyContract } from "@revoada/fabric/contract/topology-strategy";
import { cluster3mnw, quorum, shapedTopology } from "@revoada/topology";
import { FormationModel, modelNode } from "@revoada/topology/testing";
import { describe, expect, test } from "vitest";
import { placementFault } from "../src/reactor/placement.ts";

function placed(placement: FabricStrategy["placement"]): FabricStrategy {
  return { ...prescribedHomelab(), placement };
}

/** A model whose nodes stand in these places, `zone` or `zone/rack`, the founder in the first. */
function modelOf(strategy: FabricStrategy, places: readonly string[], topology = cluster3mnw()): FormationModel {
  const [first = "", ...rest] = places.map((place) => place.split("/")[0] as string);
  const model = new FormationModel({ topology, strategy, zone: first });
  for (const [at, zone] of rest.entries()) model.admit(at + 2, zone);
  for (const [at, place] of places.entries()) {
    const rack = place.split("/")[1];
    if (rack !== undefined) model.say(modelNode(at + 1), "rack", rack);
  }
  return model;
}

function placesOfVoters(model: FormationModel, places: readonly string[]): readonly string[] {
  return replicasOf(model.formation, "voter")
    .map((id) => places[Number.parseInt(id, 16) - 1] as string)
    .toSorted();
}

describe("a strategy with minZones", () => {
  const strategy = placed({ policy: "zone-aware", minZones: 3 });

  test("forms no first shape until the nodes span that many zones", () => {
    const model = modelOf(strategy, ["a", "b", "a", "b"]);
    model.settle();
    expect(replicasOf(model.formation, "voter")).toEqual([modelNode(1)]);
    model.admit(5, "c");
    model.settle();
    expect(placesOfVoters(model, ["a", "b", "a", "b", "c"])).toEqual(["a", "b", "c"]);
  });

  test("forms in one zone where no others are used", () => {
    const model = modelOf(strategy, ["z", "z", "z"]);
    model.settle();
    expect(replicasOf(model.formation, "voter")).toHaveLength(3);
  });

  test("gives arbiters' votes to the zones that masters leave out", () => {
    const topology = shapedTopology({ name: "one", minNodes: 5, targetMasters: () => 1, rest: "worker" });
    const places = ["a", "a", "a", "a", "b", "c", "d"];
    const datacenter = { ...prescribedDatacenter(), placement: { policy: "zone-aware", minZones: 4 } as const };
    const model = modelOf(datacenter, places, topology);
    model.settle();
    expect(new Set(placesOfVoters(model, places)).size).toBe(4);
  });

  test("replaces a lost voter even if its zone has no other node", () => {
    const model = modelOf(strategy, ["a", "b", "c", "a", "b"]);
    model.settle();
    model.kill(modelNode(3));
    model.settle();
    expect(placesOfVoters(model, ["a", "b", "c", "a", "b"])).not.toContain("c");
    expect(replicasOf(model.formation, "voter")).toHaveLength(3);
  });
});

describe("a rack-aware strategy", () => {
  const strategy = placed({ policy: "rack-aware", minRacks: 3 });
  const places = ["z/r1", "z/r1", "z/r1", "z/r2", "z/r3"];

  test("spreads votes over the racks of a zone", () => {
    const model = modelOf(strategy, places);
    model.settle();
    expect(placesOfVoters(model, places)).toEqual(["z/r1", "z/r2", "z/r3"]);
  });

  test("moves a vote to a rack that comes later", () => {
    const wide = placed({ policy: "rack-aware", minRacks: 1 });
    const model = modelOf(wide, ["z/r1", "z/r1", "z/r1"]);
    model.settle();
    model.admit(4, "z");
    model.say(modelNode(4), "rack", "r2");
    model.settle();
    expect(placesOfVoters(model, ["r1", "r1", "r1", "r2"])).toContain("r2");
  });

  test("names the racks that are missing", () => {
    const nodes = [{ zone: "z", rack: "r1" }, { zone: "z", rack: "r2" }, { zone: "z" }];
    expect(placementFault(strategy, nodes.slice(0, 2), 3)).toBe(
      "nodes stand in 2 of 3 racks that the strategy asks for",
    );
    expect(placementFault(strategy, nodes, 3)).toBeUndefined();
  });
});

describe("the contract of topologies", () => {
  /** One master in each zone, which the three zones that the kit uses by itself are too few for. */
  const onePerZone = () => {
    const inner = quorum({ masters: 5 });
    return {
      ...inner,
      name: "one-per-zone",
      assign: (eligible: Parameters<typeof inner.assign>[0]) => {
        const roles = inner.assign(eligible);
        const taken = new Set<string>();
        const zoneOf = new Map(eligible.map(({ id, zone }) => [id, zone]));
        return new Map(
          [...roles].filter(([id]) => {
            const zone = zoneOf.get(id) ?? "";
            return !taken.has(zone) && taken.add(zone) !== undefined;
          }),
        );
      },
    };
  };

  for (const { name, run } of topologyStrategyContract(onePerZone, { placeOf: (n) => ({ zone: `zone-${n}` }) }))
    test(`over zones of one's own: ${name}`, run);

  test("refuses the same topology where its nodes stand in three zones", async () => {
    const results = await Promise.allSettled(topologyStrategyContract(onePerZone).map(({ run }) => run()));
    expect(results.some(({ status }) => status === "rejected")).toBe(true);
  });
});
