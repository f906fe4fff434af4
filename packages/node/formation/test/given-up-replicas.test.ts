import type { Hash, Transition } from "@revoada/fabric";
import { expect, test } from "vitest";
import { GivenUpReplicas } from "../src/loop/given-up-replicas.ts";
import { encodeDecided, encodeDecision } from "../src/machine/decision.ts";
import { nodeId } from "./doubles/keys.ts";
import { MachineKit } from "./doubles/machine-kit.ts";
import { testAttestor } from "./doubles/test-attestor.ts";

test("a replica that a committed decision gave up is known to every leader", () => {
  const kit = MachineKit.founded();
  const cordon: readonly Transition[] = [{ verb: "cordon", node: nodeId("a") }];
  const inputs = { givenUp: nodeId("b"), atMs: 77 };
  const decision = encodeDecision({ kind: "give-up", transitions: cordon, reason: "it is behind", inputs });
  const decisionHash: Hash = testAttestor("a").hash(decision);
  const givenUp = new GivenUpReplicas(kit.store);
  expect(givenUp.at(kit.state.formation.generation)).toEqual(new Map());
  kit.send("decided", encodeDecided(kit.command(cordon, { decisionHash }), decision));
  expect(givenUp.at(kit.state.formation.generation)).toEqual(new Map([[nodeId("b"), 77]]));
});
