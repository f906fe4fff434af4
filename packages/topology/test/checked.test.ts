import { checkedTopology, topologyByName } from "@revoada/topology";
import { expect, test } from "vitest";

test("a topology whose methods give the wrong thing is told what was expected", () => {
  const wrong = { assign: () => ({ attic: "master" }), mayVote: async () => true, validate: () => undefined };
  const topology = checkedTopology({ ...topologyByName("solo"), ...(wrong as object) });
  expect(() => topology.assign([])).toThrow("assign: expected a Map of roles by node id, got an object with `attic`");
  expect(() => topology.mayVote?.({} as never, [], 1)).toThrow("mayVote: expected true or false, got a promise");
  expect(() => topology.validate(new Map())).toThrow("validate: expected a list of { code, message }, got undefined");
});
