import type { IncomingMessage } from "node:http";
import { badRequest, tooLarge } from "../api/status.ts";

/** Reads a request body. Rejects with a 413 as soon as it exceeds `limitBytes`, regardless of Content-Length. */
export async function readBody(request: IncomingMessage, limitBytes: number, signal: AbortSignal): Promise<Buffer> {
  if (Number(request.headers["content-length"] ?? 0) > limitBytes) throw tooLarge(limitBytes);
  if (request.headers["content-encoding"] !== undefined && request.headers["content-encoding"] !== "identity")
    throw badRequest(`the content encoding ${request.headers["content-encoding"]} is not supported`);
  signal.throwIfAborted();
  // Most bodies arrive with their headers.
  if (request.complete && request.readableLength <= limitBytes)
    return (request.read(request.readableLength) as Buffer | null) ?? Buffer.alloc(0);
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let length = 0;
    const finish = (work: () => void): void => {
      request.off("data", onData).off("end", onEnd).off("error", onError);
      signal.removeEventListener("abort", onAbort);
      work();
    };
    const onData = (chunk: Buffer): void => {
      length += chunk.length;
      if (length > limitBytes) finish(() => reject(tooLarge(limitBytes)));
      else chunks.push(chunk);
    };
    const onEnd = (): void => finish(() => resolve(Buffer.concat(chunks, length)));
    const onError = (error: Error): void => finish(() => reject(badRequest("the body could not be read", error)));
    const onAbort = (): void => finish(() => reject(signal.reason as Error));
    request.on("data", onData).on("end", onEnd).on("error", onError);
    signal.addEventListener("abort", onAbort, { once: true });
  });
}
