import { setMaxListeners } from "node:events";
import { readFile, rename, writeFile } from "node:fs/promises";
import { type IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { join } from "node:path";
import type { ServedFaceContext, StartedFace } from "@revoada/fabric";
import { type HttpListener, serveHttp } from "@revoada/fabric/node";
import { formatAddress, ignore, splitAddress } from "@revoada/utils";
import type { HttpTlsOptions } from "@revoada/utils/node";
import { BurstLimit } from "@revoada/workload/internal/controller";
import { prepareBootstrap } from "../api/acl.ts";
import { syncNodes } from "../scheduler/nodes.ts";
import type { NomadSettings } from "../settings.ts";
import { createDefaults } from "../state/defaults.ts";
import { Store } from "../state/store.ts";
import { tableNames } from "../state/tables.ts";
import { oncePerTurn } from "./once-per-turn.ts";
import { type Api, Request } from "./request.ts";
import { serve } from "./router.ts";

const maxConnections = 16_384;
/** Longer than the 90 s for which Go's clients reuse an idle connection. */
const keepAliveMs = 120_000;

function tlsOptions({ context, settings }: Api): HttpTlsOptions {
  const { node, nodes } = context;
  const addresses = nodes.list().find(({ id }) => id === node.id)?.addresses ?? [];
  const names = [
    "localhost",
    "127.0.0.1",
    "::1",
    "server.global.nomad",
    "client.global.nomad",
    node.name,
    settings.host,
    ...addresses.map((address) => splitAddress(address).host),
    ...settings.names,
  ];
  return {
    access: context.access,
    names,
    directory: node.directory,
    onCertificate: ({ ca }) => publishAuthority(join(node.directory, "ca.pem"), ca),
  };
}

/** Writes the file for clients only if it has changed, so that the API starts on a full disk. */
async function publishAuthority(file: string, ca: string): Promise<void> {
  if ((await readFile(file, "utf8").catch(ignore("an unreadable file is replaced"))) === ca) return;
  await writeFile(`${file}.new`, ca);
  await rename(`${file}.new`, file);
}

/** An upgrade is routed and refused like any request. The handler that accepts it takes the socket over. */
function serveUpgrade(api: Api, message: IncomingMessage, socket: Socket, head: Buffer): void {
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
}

function listen(api: Api): Promise<HttpListener> {
  const { host, port, tls } = api.settings;
  const { clock, logger, signal } = api.context;
  const options = {
    host,
    port,
    maxConnections,
    server: { keepAliveTimeout: keepAliveMs },
    tls: tls ? tlsOptions(api) : undefined,
    clock,
    logger,
    signal,
  };
  return serveHttp(options, (server) => {
    server.on("request", (message, response) => void serve(new Request(api, message, response)));
    server.on("upgrade", (message, socket: Socket, head) => serveUpgrade(api, message, socket, head));
  });
}

export async function startServer(given: ServedFaceContext, settings: NomadSettings): Promise<StartedFace> {
  const stop = new AbortController();
  const context = { ...given, signal: AbortSignal.any([given.signal, stop.signal]) };
  setMaxListeners(0, context.signal);
  const store = new Store(context, tableNames, new BurstLimit(context));
  const api = { context, settings, store, catchUp: oncePerTurn(() => store.catchUp()) };
  try {
    await api.store.synced();
    // The first of these records also makes the cluster start the controller.
    await api.store.update("NodeRegistration", (tx) => {
      createDefaults(tx);
      syncNodes(tx);
    });
    if (settings.acl) prepareBootstrap(api);
    const listener = await listen(api);
    const url = `${settings.tls ? "https" : "http"}://${formatAddress(settings.host, listener.port)}`;
    return {
      endpoints: [{ type: "tcp", url }],
      async [Symbol.asyncDispose]() {
        stop.abort();
        await listener.closed;
      },
    };
  } catch (error) {
    stop.abort();
    throw error;
  }
}
