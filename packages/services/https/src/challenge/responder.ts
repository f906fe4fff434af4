/** Serves the answers to HTTP-01 that lego writes into its web root. */
import { lookup } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { type HttpListener, serveHttp } from "@revoada/fabric/node";
import { hostOf, ignore } from "@revoada/utils";
import type { HttpsHost } from "../host.ts";

export const challengePath = "/.well-known/acme-challenge";
const podBridge = "revoada0";
const maxConnections = 256;

/** A challenge of the service's own, for the self-check. */
export interface Probe {
  readonly token: string;
  readonly answer: string;
}

/**
 * Where the ingress controller reaches this node. Its address in the pod network is best: packets to it keep their pod's address, so a host firewall
 * that admits pods needs no further rule.
 */
export async function responderAddress({ node }: HttpsHost): Promise<string> {
  const bridge = networkInterfaces()[podBridge]?.find(({ family }) => family === "IPv4");
  return (bridge ?? (await lookup(hostOf(node.addresses[0] ?? "localhost:0")))).address;
}

export function serveChallenges(
  { clock, logger, signal }: HttpsHost,
  { address, port }: { readonly address: string; readonly port: number },
  webroot: string,
  probe: Probe,
): Promise<HttpListener> {
  const answerTo = async (url: string): Promise<string | undefined> => {
    const token = url.slice(challengePath.length + 1);
    if (!url.startsWith(`${challengePath}/`) || !/^[\w-]+$/.test(token)) return undefined;
    if (token === probe.token) return probe.answer;
    return readFile(join(webroot, challengePath, token), "utf8").catch(ignore("there is no such challenge"));
  };
  // An advertised address may be that of a NAT.
  const isOwn = Object.values(networkInterfaces()).some((all) => all?.some((one) => one.address === address));
  return serveHttp({ host: isOwn ? address : "0.0.0.0", port, maxConnections, clock, logger, signal }, (server) =>
    server.on("request", ({ url = "" }, response) => {
      const headers = { "content-type": "text/plain", "cache-control": "no-store", connection: "close" };
      void answerTo(url).then((answer) => response.writeHead(answer === undefined ? 404 : 200, headers).end(answer));
    }),
  );
}
