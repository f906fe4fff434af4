import { once } from "node:events";
import { rmSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import { NodeRestrictedError, type ServedFaceContext, type StartedFace } from "@revoada/fabric";
import {
  acceptRequestBeforeDrain,
  keepCertificate,
  readJsonFile,
  replaceFile,
  type ServerCredentials,
} from "@revoada/fabric/node";
import { formatAddress, retry, splitAddress } from "@revoada/fabric/util";
import { endpointFile } from "../grant-files.ts";
import type { UiSettings } from "../settings.ts";
import { Api } from "./api.ts";

const limits = { headersTimeout: 10_000, requestTimeout: 30_000 };
const maxConnections = 512;

/** The names under which browsers reach the server, the preferred one first. */
function namesOf({ node, nodes }: ServedFaceContext, { host, names }: UiSettings): readonly string[] {
  const addresses = nodes.list().find(({ id }) => id === node.id)?.addresses ?? [];
  const hosts = host === "0.0.0.0" || host === "::" ? addresses.map((one) => splitAddress(one).host) : [host];
  return [...new Set([...names, ...hosts, "127.0.0.1", "localhost", node.name])];
}

/** A new certificate needs a quorum, so the server starts with its last one. */
async function tlsServer(context: ServedFaceContext, names: readonly string[]): Promise<Server> {
  const file = join(context.node.directory, "certificate.json");
  const last = readJsonFile<ServerCredentials>(file);
  const server = createTlsServer({ ...limits, ...last, handshakeTimeout: limits.headersTimeout });
  acceptRequestBeforeDrain(server);
  const keep = (): Promise<void> =>
    keepCertificate({ ...context, names }, (credentials) => {
      server.setSecureContext(credentials);
      replaceFile(file, JSON.stringify(credentials), 0o600);
    });
  if (last === undefined) await keep();
  else void retry("failed to renew the page's certificate", context, keep);
  return server;
}

export async function startServer(given: ServedFaceContext, settings: UiSettings): Promise<StartedFace> {
  if (given.nodes.formation().nodes.get(given.node.id)?.limitedTo !== undefined)
    throw new NodeRestrictedError("serve the page");
  const abort = new AbortController();
  const context = { ...given, signal: AbortSignal.any([given.signal, abort.signal]) };
  const endpointPath = join(context.node.directory, endpointFile);
  try {
    const names = namesOf(context, settings);
    const server = settings.tls ? await tlsServer(context, names) : createServer(limits);
    const sockets = new Set<Socket>();
    server.maxConnections = maxConnections;
    server.on("connection", (socket) => sockets.add(socket.once("close", () => sockets.delete(socket))));
    const closed = new Promise((resolve) => server.once("close", resolve));
    const { signal } = context;
    await once(server.listen({ host: settings.host, port: settings.port, signal }), "listening", { signal });
    server.on("error", (error) => context.logger.warn("failed to accept a connection", { error: error.message }));
    const api = new Api(context);
    server.on("request", (request, response) => void api.answer(request, response));
    const { port } = server.address() as AddressInfo;
    const url = `${settings.tls ? "https" : "http"}://${formatAddress(names[0] ?? settings.host, port)}`;
    replaceFile(endpointPath, JSON.stringify({ url }));
    return {
      endpoints: [{ type: "tcp", url }],
      async [Symbol.asyncDispose]() {
        abort.abort();
        for (const socket of sockets) socket.destroy();
        rmSync(endpointPath, { force: true });
        await closed;
      },
    };
  } catch (error) {
    abort.abort();
    throw error;
  }
}
