import type { IncomingMessage, ServerResponse } from "node:http";
import type { Writable } from "node:stream";
import { constants, createGzip } from "node:zlib";

/** Kubernetes' threshold. Smaller responses gain too little. */
export const minCompressedBytes: number = 128 * 1024;

/** zlib shares the process's thread pool with the writes of the log. Further responses are sent uncompressed. */
const maxCompressions = 8;
let compressions = 0;

function wantsGzip({ method, headers, socket }: IncomingMessage): boolean {
  // client-go asks for gzip by default, which on the loopback only costs CPU.
  if (method === "HEAD" || /^((::ffff:)?127\.|::1$)/.test(socket.remoteAddress ?? "")) return false;
  return (headers["accept-encoding"] ?? "").split(",").some((entry) => {
    const [name, weight = "q=1"] = entry.split(";").map((part) => part.trim().toLowerCase());
    return name === "gzip" && Number(weight.slice("q=".length)) > 0;
  });
}

/** Sets the headers of a gzip response, and returns the stream that takes its body. Undefined if it is not to be compressed. */
export function compressedBody(request: IncomingMessage, response: ServerResponse): Writable | undefined {
  if (compressions >= maxCompressions || !wantsGzip(request)) return undefined;
  response.setHeader("content-encoding", "gzip");
  response.appendHeader("vary", "Accept-Encoding");
  compressions += 1;
  const gzip = createGzip({ level: constants.Z_BEST_SPEED });
  gzip.once("close", () => (compressions -= 1)).on("error", () => response.destroy());
  response.once("close", () => gzip.destroy());
  gzip.pipe(response);
  return gzip;
}
