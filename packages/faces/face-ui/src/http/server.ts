import { rmSync } from "node:fs";
import { join } from "node:path";
import type { ServedFaceContext, StartedFace } from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { replaceFile, serveHttp } from "@revoada/fabric/node";
import { formatAddress, publicAddressOf, splitAddress } from "@revoada/utils";
import { endpointFile } from "../grant-files.ts";
import { Revocations } from "../revocations.ts";
import type { UiSettings } from "../settings.ts";
import { Api } from "./api.ts";

const limits = { headersTimeout: 10_000, requestTimeout: 30_000, handshakeTimeout: 10_000 };
const maxConnections = 512;

/** The names under which browsers reach the server, the preferred one first. */
function namesOf({ node, nodes }: ServedFaceContext, { host, names }: UiSettings): readonly string[] {
  const { addresses = [], facts } = nodes.list().find(({ id }) => id === node.id) ?? {};
  const hosts = host === "0.0.0.0" || host === "::" ? addresses.map((one) => splitAddress(one).host) : [host];
  const outer = publicAddressOf(facts)?.address ?? [];
  return [...new Set([...names, ...hosts, "127.0.0.1", "localhost", node.name].concat(outer))];
}

export async function startServer(given: ServedFaceContext, settings: UiSettings): Promise<StartedFace> {
  if (given.nodes.formation().nodes.get(given.node.id)?.limitedTo !== undefined)
    throw new NodeRestrictedError("serve the page");
  const abort = new AbortController();
  const context = { ...given, signal: AbortSignal.any([given.signal, abort.signal]) };
  const endpointPath = join(context.node.directory, endpointFile);
  try {
    const names = namesOf(context, settings);
    const { access, clock, logger, signal } = context;
    const { host } = settings;
    const tls = settings.tls ? { access, names, directory: context.node.directory } : undefined;
    const options = { host, port: settings.port, maxConnections, server: limits, tls, clock, logger, signal };
    const revocations = new Revocations(context);
    await revocations.publish({ isStarting: true });
    const { port, closed } = await serveHttp(options, (server) => {
      const api = new Api(context, revocations);
      server.on("request", (request, response) => void api.answer(request, response));
    });
    const url = `${settings.tls ? "https" : "http"}://${formatAddress(names[0] ?? settings.host, port)}`;
    replaceFile(endpointPath, JSON.stringify({ url }));
    return {
      endpoints: [{ type: "tcp", url }],
      async [Symbol.asyncDispose]() {
        abort.abort();
        rmSync(endpointPath, { force: true });
        await closed;
      },
    };
  } catch (error) {
    abort.abort();
    throw error;
  }
}
