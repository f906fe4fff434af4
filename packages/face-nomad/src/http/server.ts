import { once, setMaxListeners } from "node:events";
import { readFile, rename, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server, ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import type { ServedFaceContext, StartedFace } from "@revoada/fabric";
import { acceptRequestBeforeDrain, keepCertificate } from "@revoada/fabric/node";
import { formatAddress, splitAddress } from "@revoada/fabric/util";
import { BurstLimit } from "@revoada/workload/controller";
import { prepareBootstrap } from "../api/acl.ts";
import { syncNodes } from "../scheduler/nodes.ts";
import type { NomadSettings } from "../settings.ts";
import { createDefaults } from "../state/defaults.ts";
import { Store } from "../state/store.ts";
import { tableNames } from "../state/tables.ts";
import { type Api, Request } from "./request.ts";
import { serve } from "./router.ts";

const maxConnections = 16_384;
/** Longer than the 90 s for which Go's clients reuse an idle connection. */
const keepAliveMs = 120_000;

/** Creates an HTTPS server whose certificate is renewed while it runs, and writes `ca.pem` for clients. */
async function tlsServer({ context, settings }: Api): Promise<Server> {
  const { node, nodes } = context;
  const addresses = nodes.list().find(({ id }) => id === node.id)?.addresses ?? [];
  const names = new Set([
    "localhost",
    "127.0.0.1",
    "::1",
    "server.global.nomad",
    "client.global.nomad",
    node.name,
    settings.host,
    ...addresses.map((address) => splitAddress(address).host),
    ...settings.names,
  ]);
  const server = createTlsServer();
  acceptRequestBeforeDrain(server);
  const authorityFile = join(node.directory, "ca.pem");
  await keepCertificate({ ...context, names: [...names] }, async ({ cert, key, ca }) => {
    // Only if it has changed, so that the API starts on a full disk.
    if ((await readFile(authorityFile, "utf8").catch(() => undefined)) !== ca) {
      await writeFile(`${authorityFile}.new`, ca);
      await rename(`${authorityFile}.new`, authorityFile);
    }
    server.setSecureContext({ cert, key });
  });
  return server;
}

async function listen(api: Api): Promise<Server> {
  const { settings } = api;
  const { signal } = api.context;
  const server = settings.tls ? await tlsServer(api) : createServer();
  const sockets = new Set<Socket>();
  server.maxConnections = maxConnections;
  server.keepAliveTimeout = keepAliveMs;
  server.on("connection", (socket) => sockets.add(socket.once("close", () => sockets.delete(socket))));
  server.on("request", (message, response) => void serve(new Request(api, message, response)));
  server.on("upgrade", (message: IncomingMessage, socket: Socket, head: Buffer) => {
    // An upgrade is routed and refused like any request. The handler that accepts it takes the socket over.
    const response = new ServerResponse(message).once("finish", () => socket.destroySoon());
    socket.on("error", () => socket.destroy()).unshift(head);
    response.shouldKeepAlive = false;
    try {
      response.assignSocket(socket);
      void serve(new Request(api, message, response));
    } catch {
      // The upgrade was pipelined behind a request that is still being answered.
      socket.destroy();
    }
  });
  signal.throwIfAborted();
  signal.addEventListener("abort", () => sockets.forEach((socket) => socket.destroy()));
  await once(server.listen({ host: settings.host, port: settings.port, backlog: 4096 }), "listening");
  return server;
}

export async function startServer(given: ServedFaceContext, settings: NomadSettings): Promise<StartedFace> {
  const stop = new AbortController();
  const context = { ...given, signal: AbortSignal.any([given.signal, stop.signal]) };
  setMaxListeners(0, context.signal);
  const api = { context, settings, store: new Store(context, tableNames, new BurstLimit(context)) };
  try {
    await api.store.synced();
    // The first of these records also makes the cluster start the controller.
    await api.store.update("NodeRegistration", (tx) => {
      createDefaults(tx);
      syncNodes(tx);
    });
    if (settings.acl) prepareBootstrap(api);
    const server = await listen(api);
    const url = `${settings.tls ? "https" : "http"}://${formatAddress(settings.host, (server.address() as AddressInfo).port)}`;
    return {
      endpoints: [{ type: "tcp", url }],
      async [Symbol.asyncDispose]() {
        stop.abort();
        await new Promise((resolve) => server.close(resolve));
      },
    };
  } catch (error) {
    stop.abort();
    throw error;
  }
}
