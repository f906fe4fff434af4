import { createCipheriv } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { type ContentOptions, openContent, type PeerContent } from "@revoada/content-p2p";
import { silentMetrics, type ContentHash, type NodeId } from "@revoada/fabric";
import { memoryNetwork } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { onTestFinished } from "vitest";
import type { RangeOptions } from "../src/api.ts";

export const group = 65_536;
export const mebibyte = 1_048_576;

/** Deterministic bytes that do not repeat. */
export function bytesOf(length: number, seed = 0): Buffer {
  return createCipheriv("aes-128-ctr", Buffer.alloc(16, seed), Buffer.alloc(16)).update(Buffer.alloc(length));
}

export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "revoada-content-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

export const idOf = (index: number) => index.toString(16).padStart(2, "0").repeat(32) as NodeId;

export function read(content: PeerContent, hash: ContentHash, options?: RangeOptions): Promise<Buffer> {
  return buffer(content.read(hash, options));
}

export async function flipBit(directory: string, name: string, position: number): Promise<void> {
  await using file = await open(join(directory, "blobs", name), "r+");
  const { buffer: byte } = await file.read(Buffer.alloc(1), 0, 1, position);
  await file.write(Buffer.of(byte[0]! ^ 1), 0, 1, position);
}

/** Nodes on one in-memory network. Each knows all others unless it is given `peers`. */
export function testNetwork() {
  const network = memoryNetwork({ clock: systemClock() });
  const ids: NodeId[] = [];
  async function connect() {
    const transport = network.transport(idOf(ids.length + 1));
    ids.push(transport.localId);
    await transport.start();
    onTestFinished(() => transport.shutdown());
    return transport;
  }
  async function add(options: Partial<ContentOptions> = {}) {
    const { directory = temporaryDirectory(), transport = await connect() } = options;
    const counters = new Map<string, number>();
    const count = (name: string, value = 1) => void counters.set(name, (counters.get(name) ?? 0) + value);
    const metrics = { ...silentMetrics, count };
    const content = await openContent({ directory, transport, peers: () => ids, metrics, ...options });
    onTestFinished(async () => content[Symbol.asyncDispose]());
    const counter = (name: string) => counters.get(`revoada_content_${name}_total`) ?? 0;
    return Object.assign(content, { id: transport.localId, directory, counter });
  }
  return { network, connect, add };
}

/** Matches an error by its code. */
export const code = (expected: string) => ({ code: expected });
