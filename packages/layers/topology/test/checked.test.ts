import { quorum, topologyByName, topologyReactor } from "@revoada/topology";
import { expect, test } from "vitest";
import { checkedTopology } from "../src/strategies/checked.ts";

test("a topology whose methods give the wrong thing is told what was expected", () => {
  const wrong = { assign: () => ({ attic: "master" }), mayVote: async () => true, validate: () => undefined };
  const topology = checkedTopology({ ...topologyByName("solo"), ...(wrong as object) });
  expect(() => topology.assign([])).toThrow("assign: expected a Map of roles by node id, got an object with `attic`");
  expect(() => topology.mayVote?.({} as never, [], 1)).toThrow("mayVote: expected its result, got a promise");
  expect(() => topology.validate(new Map())).toThrow("validate: expected a list of { code, message }, got undefined");
});

test.each(["validate", "targetMasters"] as const)("a promise from %s is not taken for its result", (method) => {
  const topology = checkedTopology({ ...topologyByName("solo"), [method]: () => Promise.reject(new Error("late")) });
  expect(() => topology[method](1 as never)).toThrow(`${method}: expected its result, got a promise`);
});

test("an asynchronous policy, and options that would be misread, are refused", () => {
  const policies = [{ name: "late", decide: (async () => undefined) as () => void }];
  expect(() => topologyReactor({ topology: topologyByName("solo"), policies })).toThrow("policy late.decide");
  expect(() => quorum({ masters: 3, workers: "yes" as never })).toThrow("quorum.workers");
  expect(() => topologyByName("phalanx", { min: 5 } as never)).toThrow("options among minNodes");
});
