/** A face that commits the fault that a request's path names, or the setting `atStart`. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { threadId } from "node:worker_threads";
import type { FacePlugin, ServedFaceContext, StartedFace } from "@revoada/fabric";

const kept: unknown[] = [];

function forever(step: () => unknown): never {
  for (;;) step();
}

const faults: Readonly<Record<string, () => unknown>> = {
  spin: () => forever(Date.now),
  throw: () => JSON.parse("{"),
  reject: () => Promise.reject(new Error("nobody handles this")),
  exit: () => process.exit(3),
  array: () => forever(() => kept.push(kept.length)),
  objects: () => forever(() => kept.push({ at: [kept.length] })),
  buffers: () => kept.push(Buffer.alloc(2 ** 27, 1)),
};

export type FaultySettings = { readonly name?: string; readonly listen?: string; readonly atStart?: string };

async function start(
  { listen = ":0", atStart = "" }: FaultySettings,
  context: ServedFaceContext,
): Promise<StartedFace> {
  await new Promise((resolve) => setImmediate(() => resolve(faults[atStart]?.())));
  const server = createServer(({ url = "" }, response) => {
    response.setHeader("connection", "close");
    response.end(JSON.stringify({ threadId, nowMs: context.clock.monotonicMs() }), () => void faults[url.slice(1)]?.());
  });
  await once(server.listen(Number(listen.split(":")[1]), "127.0.0.1"), "listening");
  return {
    endpoints: [{ type: "tcp", url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }],
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

export function facePlugin(settings: FaultySettings): FacePlugin {
  const { name = "faulty" } = settings;
  return {
    name,
    source: { module: import.meta.url, settings },
    serve: async () => ({ manifest: { name, api: name }, start: (context) => start(settings, context) }),
  };
}
