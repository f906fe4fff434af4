import type { NodeId, PeerContext } from "@revoada/fabric";
import { memoryNetwork, virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { handleWithUrgent, urgentMessenger } from "../src/urgent.ts";

const protocol = { name: "/test/1", channel: "bulk" } as const;

async function pair() {
  const clock = virtualClock();
  const network = memoryNetwork({ clock });
  const client = network.transport("1".repeat(64) as NodeId);
  const server = network.transport("2".repeat(64) as NodeId);
  await clock.run(Promise.all([client.start(), server.start()]));
  const ask = () => urgentMessenger(client).request(server.localId, protocol, new Uint8Array());
  return { clock, client, server, ask };
}

test.for([
  { peer: "this release", bytes: 10, channel: "gossip" },
  { peer: "this release", bytes: 20_000, channel: "bulk" },
  { peer: "an older release", bytes: 10, channel: "bulk" },
])("an urgent answer of $bytes bytes from $peer comes over $channel", async ({ peer, bytes, channel }) => {
  const { clock, server, ask } = await pair();
  const onRequest = async (_: Uint8Array, context: PeerContext) => Buffer.from(context.protocol.channel.padEnd(bytes));
  if (peer === "this release") handleWithUrgent(server, protocol, { onRequest });
  else server.handle(protocol, { onRequest });
  expect(new TextDecoder().decode(await clock.run(ask())).trim()).toBe(channel);
});

test("an urgent request fails at once when its node closes the bulk connection", async () => {
  const { clock, client, server, ask } = await pair();
  handleWithUrgent(server, protocol, { onRequest: () => new Promise(() => {}) });
  client.send(server.localId, protocol, new Uint8Array());
  const answer = ask();
  await clock.advanceAsync(100);
  client.disconnect?.(server.localId, "bulk");
  await expect(clock.run(answer, { withinMs: 10 })).rejects.toMatchObject({ code: "TRANSPORT_CLOSED" });
});
