import type { Libp2pDiscovery } from "@revoada/discovery-libp2p";
import type { ContentHash, NodeId } from "@revoada/fabric";
import { expect, onTestFinished, test, vi } from "vitest";
import { idOf, Sources, untilFound } from "./kit.ts";

const hash = "ab".repeat(32) as ContentHash;
const patiently = { timeout: 15_000 };

async function providers({ content }: Libp2pDiscovery): Promise<NodeId[]> {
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

test("a new node finds members that joined seven hours ago, after one of them has died", async () => {
  await using sources = new Sources();
  const hub = await sources.start(1);
  const peers = hub.listening();
  const [old, dead] = [await sources.start(2, { peers }), await sources.start(3, { peers })];
  await untilFound(old, 1, 3);
  for (const node of [old, dead]) node.content.provide(hash);
  await expect.poll(() => providers(hub), patiently).toHaveLength(2);
  await dead.shutdown();
  skipHours(7);
  const newcomer = await sources.start(4, { peers });
  await expect.poll(() => providers(newcomer), patiently).toContain(idOf(2));
});
