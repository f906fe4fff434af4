import { expect, test } from "vitest";
import { refuseLeaveWithWrites, sendLastChanges } from "../src/node/departure.ts";
import type { Holders } from "../src/node/holders.ts";

/** Node a, as the primary of pools whose last writes b lacks. No volume names the one called `former`. */
function primaryOf(...ids: readonly string[]) {
  const awaited = new Set<string>();
  const recordOf = (id: string) => ({
    id,
    claim: { namespace: "notes", name: id },
    primary: "a",
    standbys: [{ node: "b" }],
    isUnused: id === "former",
  });
  const holders = {
    all: new Map(ids.map((id) => [id, { users: new Set(), record: recordOf(id) }])),
    context: {
      node: { name: "a" },
      nodes: { list: () => [{ name: "b", isAlive: true }] },
      tellController: () => undefined,
    },
    until: async ({ record }: { readonly record: { readonly id: string } }) => awaited.add(record.id).size > 0,
  };
  return { holders: holders as unknown as Holders, awaited };
}

test("a shutdown waits for the last changes of a volume, but not of a pool that no volume names", async () => {
  const { holders, awaited } = primaryOf("former", "restored");
  await sendLastChanges(holders);
  expect([...awaited]).toEqual(["restored"]);
});

test("the newest writes to a volume keep a node from leaving, and those to an unused pool until it is discarded", () => {
  expect(() => refuseLeaveWithWrites(primaryOf("restored").holders)).toThrow("volume move notes/restored");
  expect(() => refuseLeaveWithWrites(primaryOf("former").holders)).toThrow("revoada volume discard --pool former");
});
