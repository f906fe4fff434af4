/**
 * A served face: the ConfigMaps of a cluster over plain HTTP, for programs that want one value and no Kubernetes client.
 *
 * @packageDocumentation
 */
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import {
  InvalidValueError,
  type ServedFace,
  type ServedFaceContext,
  type ServedFaceSettings,
  type StartedFace,
} from "@revoada/fabric";

const defaultListen = "127.0.0.1:8500";
const listenPattern = /^([\w.-]+):(\d{1,5})$/;

/** The face that a node serves for `{package: "@example/config-http", listen: "127.0.0.1:8500"}`. */
export function servedFace({ listen = defaultListen }: ServedFaceSettings): ServedFace {
  const [, host = "", port = ""] = listenPattern.exec(String(listen)) ?? [];
  if (host === "" || Number(port) > 65_535) throw new InvalidValueError("listen", listen, "host:port");
  return {
    manifest: { name: "config-http", api: "config over HTTP 1" },
    start: (context) => serve(context, host, Number(port)),
  };
}

async function serve(context: ServedFaceContext, host: string, port: number): Promise<StartedFace> {
  const server = createServer((request, response) => {
    answer(context, request, response).catch((error: unknown) => {
      context.logger.warn("a request failed", { url: request.url, error: String(error) });
      response.writeHead(503).end();
    });
  });
  server.listen(port, host);
  // Rejects where the port is in use; the node shows that in its status and tries again.
  await once(server, "listening");
  const { port: realPort } = server.address() as AddressInfo;
  return {
    endpoints: [{ type: "tcp", url: `http://${host}:${realPort}` }],
    [Symbol.asyncDispose]: () => close(server),
  };
}

/** `GET /<namespace>/<name>/<key>` with a token for this face: the value, as text. */
async function answer(context: ServedFaceContext, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const token = /^Bearer (.+)$/.exec(request.headers.authorization ?? "")?.[1] ?? "";
  const claims = await context.access.verifyToken(token);
  // The tokens of pods and of the registry are valid too, but meant for others.
  if (![claims?.["aud"]].flat().includes("config-http")) return void response.writeHead(401).end();
  const [, namespace = "", name = "", key = ""] = (request.url ?? "").split("/").map(decodeURIComponent);
  const found = await context.objects.get({ kind: "ConfigMap", namespace, name });
  const value = (found?.value["data"] as Readonly<Record<string, unknown>> | undefined)?.[key];
  if (typeof value !== "string") return void response.writeHead(404).end();
  response.writeHead(200, { "content-type": "text/plain; charset=utf-8" }).end(value);
}

async function close(server: Server): Promise<void> {
  server.close();
  server.closeAllConnections();
  await once(server, "close");
}
