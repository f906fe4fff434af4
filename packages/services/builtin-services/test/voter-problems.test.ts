import type { CoreContext } from "@revoada/host/internal/service";
import { expect, test } from "vitest";
import { removalService } from "../src/removal/service.ts";

interface Own {
  readonly listen?: string;
  readonly advertise?: string;
  readonly former?: string;
}

/** What health says on b about the voters, once a has been marked as failed. */
async function adviceWith(
  alive: readonly string[],
  ids = ["a", "b", "c"],
  own: Own = {},
): Promise<readonly string[] | undefined> {
  const quorum = alive.length > ids.length / 2;
  const formation = () => ({
    nodes: new Map(ids.map((id) => [id, { replica: "voter", state: id === "a" ? "failed" : "active" }])),
  });
  const { listen = "127.0.0.1:7400", advertise, former } = own;
  const context = {
    directory: "/srv/node",
    node: { advertise, addresses: [advertise ?? listen] },
    transport: { listening: () => [listen] },
    service: () => () => former,
    cluster: {
      formation,
      isRunning: () => true,
      isRemoved: () => false,
      health: () => ({ condition: quorum ? "degraded" : "no-quorum" }),
      names: () => ({ of: (id: string) => id, isDisplaced: () => false }),
      replica: () => ({ holdsReplica: () => true, consensus: { status: () => ({ quorum }) } }),
    },
    nodes: {
      formation,
      list: () => ids.map((id) => ({ id, name: id })),
      membership: () => ({ members: new Map(alive.map((id) => [id, { status: "alive" }])) }),
    },
  } as unknown as CoreContext;
  const service = await removalService().create();
  return service.problems?.(context).map(({ message }) => message);
}

test("health offers the removal of a dead voter only while there is a quorum", async () => {
  expect(await adviceWith(["b", "c"])).toEqual([expect.stringContaining("revoada node remove a --gone")]);
  expect(await adviceWith(["b"])).toEqual([expect.stringContaining("start 1 of these voters: a, c")]);
});

test.for([
  ["has moved", { former: "192.0.2.12" }, "has changed from 192.0.2.12 to 127.0.0.1"],
  ["has lost its fixed address", { listen: "192.0.2.254:7400" }, "address 192.0.2.254 has changed"],
] as const)("a node that %s says so, and does not point to a recovery", async ([, own, words]) => {
  const [advice] = (await adviceWith(["b"], undefined, own)) ?? [];
  expect(advice).toContain(words);
  expect(advice).not.toContain("recover");
});

test.for([{}, { former: "192.0.2.12" }])(
  "a node without a quorum says that it may have been removed: %j",
  async (own) => {
    const [advice] = (await adviceWith(["b"], undefined, own)) ?? [];
    expect(advice?.split("recover")[0]).toMatch(/may have been removed.*revoada status on another machine/);
    expect(advice).toContain("revoada reset --data-dir /srv/node");
  },
);

test("an advertised address that no link has is no change of address", async () => {
  const own = { listen: "0.0.0.0:7400", advertise: "192.0.2.254:7400" };
  expect(await adviceWith(["b"], undefined, own)).toEqual([expect.stringContaining("revoada recover")]);
});

test("half of an even number of voters is no majority", async () => {
  expect(await adviceWith(["b"], ["a", "b"])).toEqual([expect.stringContaining("start 1 of these voters: a.")]);
  expect(await adviceWith(["b"], ["a", "b", "c", "d"])).toEqual([expect.stringContaining("start 2 of these")]);
});
