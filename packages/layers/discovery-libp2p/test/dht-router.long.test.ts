import type { Libp2pDiscovery } from "@revoada/discovery-libp2p";
import { silentLogger, type ContentHash, type NodeId } from "@revoada/fabric";
import { expect, onTestFinished, test, vi } from "vitest";
import { rendezvousOf } from "../src/core/rendezvous.ts";
import { blobCid, DhtRouter } from "../src/dht-router.ts";
import { privateKeyOf } from "../src/keys.ts";
import { createNetwork } from "../src/network.ts";
import { group, idOf, seedOf, Sources } from "./kit.ts";

const hash = "ab".repeat(32) as ContentHash;
const patiently = { timeout: 15_000 };

async function providers({ content }: Pick<Libp2pDiscovery, "content">): Promise<NodeId[]> {
  const found = new Set<NodeId>();
  for await (const node of content.findProviders(hash, { signal: AbortSignal.timeout(3_000) })) found.add(node);
  return [...found];
}

function skipHours(hours: number): void {
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + hours * 3_600_000, shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
}

test("a blob provided before the first connection is found by its BLAKE3 hash", async () => {
  await using sources = new Sources();
  const first = await sources.start(1);
  first.content.provide(hash);
  const second = await sources.start(2, { peers: first.listening() });
  await expect.poll(() => providers(second), patiently).toEqual([idOf(1)]);
});

test("a lookup without connections ends at once", async () => {
  await using sources = new Sources();
  const { content } = await sources.start(1);
  const lookup = content.findProviders(hash, { signal: new AbortController().signal })[Symbol.asyncIterator]();
  expect(await lookup.next()).toMatchObject({ done: true });
});

test("a node answers lookups for a provider that it first saw seven hours ago", async () => {
  const start = async (name: number) => {
    const options = {
      rendezvous: rendezvousOf(group),
      listen: ["/ip4/127.0.0.1/tcp/0"],
      mdns: undefined,
      dht: true,
      peers: [],
    };
    const network = await createNetwork({
      ...options,
      privateKey: await privateKeyOf(seedOf(name)),
      isWelcome: () => true,
    });
    onTestFinished(() => network.stop());
    await network.start();
    const content = new DhtRouter(() => network, new AbortController().signal, silentLogger);
    return { network, content };
  };
  const hub = await start(1);
  const provider = await start(2);
  const newcomer = await start(3);
  await provider.network.dial(hub.network.getMultiaddrs());
  await provider.network.contentRouting.provide(blobCid(hash));
  await expect.poll(() => providers(hub), patiently).toEqual([idOf(2)]);
  // Only the hub can answer from here on.
  await provider.network.stop();
  skipHours(7);
  await newcomer.network.dial(hub.network.getMultiaddrs());
  await expect.poll(() => providers(newcomer), patiently).toEqual([idOf(2)]);
});
