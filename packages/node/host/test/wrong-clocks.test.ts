import { clockErrorKey } from "@revoada/utils";
import { expect, test } from "vitest";
import { clockService } from "../src/services/clocks.ts";

test.for([
  { limitedTo: undefined, self: "other", failsHealth: true },
  { limitedTo: "worker", self: "other", failsHealth: false },
  { limitedTo: "worker", self: "wrong", failsHealth: true },
])("the wrong clock of a node limited to $limitedTo fails health on $self: $failsHealth", async (given) => {
  const { limitedTo, self, failsHealth } = given;
  const member = { status: "alive", keys: new Map([[clockErrorKey, "3600"]]) };
  const nodes = {
    list: () => [{ id: "wrong", name: "cellar" }],
    membership: () => ({ self, members: new Map([["wrong", member]]) }),
    formation: () => ({ nodes: new Map([["wrong", { limitedTo }]]) }),
  };
  const service = await clockService().create();
  expect(service.problems?.({ cluster: { isRunning: () => true }, nodes } as never)).toMatchObject([{ failsHealth }]);
});
