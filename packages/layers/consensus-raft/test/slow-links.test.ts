/** Entries that take long to arrive hold up the heartbeats on their connection. */
import type { Transport } from "@revoada/fabric";
import { expect, test, vi } from "vitest";
import { heartbeatProtocol } from "../src/driver/outbox.ts";
import { T, World } from "./support/replicas.ts";

const large = "x".repeat(100_000);

test.for([
  ["the leader", 1],
  ["a follower", 2],
] as const)("while a large command from %s is on its way, the leader stays and confirms reads", async ([, n]) => {
  const world = new World();
  const leader = await world.form([1, 2]);
  const { term } = leader.consensus.status();
  const sender = world.member(n);
  world.network.shape(({ from, channel }) => ({ delayMs: from === sender.id && channel === "consensus" ? 3_000 : 0 }));
  const proposal = sender.consensus.propose(large);
  await world.clock.advanceAsync(2_500);
  await world.run(leader.consensus.readBarrier({ timeoutMs: T }));
  for (const { consensus } of world.members.values())
    expect(consensus.status()).toMatchObject({ term, leader: leader.id, quorum: true });
  world.network.shape(undefined);
  await world.run(proposal);
  await world.stop();
});

test("heartbeats are not copied while little is in flight", async () => {
  const world = new World();
  const leader = await world.form([1, 2]);
  await world.run(leader.consensus.propose(large));
  const send = vi.spyOn(leader.transport, "send");
  await world.run(leader.consensus.propose("small"));
  await world.clock.advanceAsync(5 * T);
  expect(new Set(send.mock.calls.map(([, { name }]) => name))).toEqual(new Set(["/revoada/raft/1"]));
  await world.stop();
});

test("a follower of a release that drops the copies still confirms reads", async () => {
  const wrap = (transport: Transport): Transport => {
    const handle = transport.handle.bind(transport);
    transport.handle = (protocol, handler) => (protocol === heartbeatProtocol ? () => {} : handle(protocol, handler));
    return transport;
  };
  const world = new World();
  const { consensus } = await world.form([1, 2], (n) => (n === 2 ? { wrap } : {}));
  const both = Promise.all([consensus.propose(large), consensus.readBarrier()]);
  await expect(world.run(both, T / 10)).resolves.toHaveLength(2);
  await world.stop();
});
