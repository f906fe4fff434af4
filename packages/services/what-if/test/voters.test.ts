import { FabricError } from "@revoada/fabric";
import { expect, test } from "vitest";
import { unableVoters } from "../src/voters.ts";

const late = new FabricError("TRANSPORT_TIMEOUT", "no answer");

test.for([
  ["misses one question can vote", [late, ""], []],
  ["misses one question and then names a weakness cannot vote", [late, "withheld"], ["withholds its vote"]],
  ["misses two questions cannot vote", [late, late, ""], ["does not answer"]],
] as const)("a live voter that %s", async ([, answers, expected]) => {
  const left = [...answers];
  const host = {
    node: { id: "a" },
    nodes: {
      formation: () => ({ nodes: new Map([["b", { replica: "voter" }]]) }),
      list: () => [{ id: "b", isAlive: true }],
    },
    transport: {
      async request() {
        const answer = left.shift() ?? late;
        if (typeof answer !== "string") throw answer;
        return Buffer.from(answer);
      },
    },
  };
  expect([...(await unableVoters(host as never)).values()]).toEqual(expected);
});
