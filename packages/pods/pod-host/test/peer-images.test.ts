import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { type NodeId, parseNodeId } from "@revoada/fabric";
import { memoryNetwork, virtualClock } from "@revoada/fabric/memory";
import { loadBuilder } from "@revoada/service-kit/internal";
import { expect, test } from "vitest";
import { imageProtocol } from "../src/pods/image-protocol.ts";
import { peersWith, serveBlob } from "../src/pods/peer-images.ts";

const wanted = { namespace: "shop", image: "registry.test/shop:1", pinnedDigest: `@sha256:${"1".repeat(64)}` };
const layer = Buffer.alloc(600_000, "layer");
const names = ["asker", "holder", "worker", "board", "empty"];
const idOf = (name: string): NodeId => parseNodeId(String(names.indexOf(name) + 1).repeat(64));

function nodeObject(name: string) {
  const metadata = { name, annotations: { "revoada.dev/pulled-images": "{}" } };
  const images = name === "empty" ? [] : [{ names: [`registry.test/shop${wanted.pinnedDigest}`] }];
  const status = { images, nodeInfo: { architecture: name === "board" ? "arm64" : "amd64" } };
  return { ref: { kind: "Node", name }, value: { metadata, status } };
}

/** Each node has its own view of who is restricted. The holder serves one layer. */
async function cluster() {
  await loadBuilder();
  const clock = virtualClock();
  const network = memoryNetwork({ clock });
  const contextOf = async (name: string, restricted: string): Promise<any> => {
    const transport = network.transport(idOf(name));
    await transport.start();
    const records = new Map(names.map((one) => [idOf(one), one === restricted ? { limitedTo: "worker" } : {}]));
    const list = () => names.map((one) => ({ id: idOf(one), name: one, isAlive: true }));
    const objects = { list: async () => ({ items: names.map(nodeObject) }) };
    return {
      node: { id: idOf(name), name },
      nodes: { list, formation: () => ({ nodes: records }) },
      objects,
      transport,
      clock,
    };
  };
  const holder = await contextOf("holder", "worker");
  const readImage = async () => ({ mediaType: "layer", size: layer.length, chunks: Readable.from([layer]) });
  holder.transport.handle(imageProtocol, {
    onStream: (stream: any, { signal }: any) => serveBlob(holder, { readImage }, stream, signal),
  });
  return { clock, contextOf };
}

const { signal } = new AbortController();

test("a node gets a whole layer, and asks only unrestricted nodes of its architecture that have the image", async () => {
  const { clock, contextOf } = await cluster();
  const [source, ...others] = await peersWith(await contextOf("asker", "worker"), wanted);
  expect(others).toEqual([]);
  const blob = await clock.run(source!("sha256:2", signal));
  expect(blob).toMatchObject({ mediaType: "layer", size: layer.length });
  expect((await clock.run(buffer(blob!.chunks))).equals(layer)).toBe(true);
});

test("a restricted worker asks no node for an image", async () => {
  const { contextOf } = await cluster();
  expect(await peersWith(await contextOf("worker", "worker"), wanted)).toEqual([]);
});

test("a restricted worker that asks all the same is refused", async () => {
  const { clock, contextOf } = await cluster();
  const [source] = await peersWith(await contextOf("worker", "asker"), wanted);
  await expect(clock.run(source!("sha256:2", signal))).rejects.toThrow("aborted by the other side");
});
