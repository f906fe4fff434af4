import { once } from "node:events";
import { createServer as createHttp2Server, type ServerHttp2Stream } from "node:http2";
import { createServer, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { ignore, messageOf } from "@revoada/utils";
import { decodeGrpcFrame, encodeGrpcFrame } from "@revoada/utils/grpc";
import { type Method, methodOf, pathOf } from "./protocol.ts";

const maxConnections = 256;
const maxRequestBytes = 1024 * 1024;
const grpcStatus = { ok: 0, unknown: 2, unimplemented: 12 } as const;

/** Answers with one message, or with a stream that ends when the signal aborts. The client gets the message of an error. */
type Handler = (request: never, signal: AbortSignal) => object | AsyncIterable<object>;

export type Handlers = Readonly<Partial<Record<Method, Handler>>>;

function readRequest(stream: ServerHttp2Stream): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let length = 0;
    stream.on("data", (chunk: Buffer) => {
      length += chunk.length;
      if (length > maxRequestBytes) reject(new Error(`the request has over ${maxRequestBytes} bytes`));
      else chunks.push(chunk);
    });
    stream.on("end", () => resolve(Buffer.concat(chunks)));
  });
}

async function answer(stream: ServerHttp2Stream, method: Method, handler: Handler): Promise<void> {
  const { request, response } = methodOf(method);
  const closed = new AbortController();
  stream.once("close", () => closed.abort());
  const result = handler(decodeGrpcFrame(request, await readRequest(stream)) as never, closed.signal);
  for await (const message of Symbol.asyncIterator in result ? result : [result])
    stream.write(encodeGrpcFrame(response, message));
}

async function respond(stream: ServerHttp2Stream, path: string | undefined, handlers: Handlers): Promise<void> {
  const end = (status: number, message: string): void => {
    const trailers = { "grpc-status": status, "grpc-message": encodeURIComponent(message.toWellFormed()) };
    stream.once("wantTrailers", () => stream.sendTrailers(trailers));
    stream.resume().end();
  };
  stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
  const method = (Object.keys(handlers) as Method[]).find((one) => pathOf(one) === path);
  if (method === undefined) return end(grpcStatus.unimplemented, `${path} is not served`);
  await answer(stream, method, handlers[method] as Handler).then(
    () => end(grpcStatus.ok, ""),
    (error: unknown) => end(grpcStatus.unknown, messageOf(error)),
  );
}

/** Serves gRPC on a Unix socket. `filter` stands between each connection and the server. */
export async function serveGrpc(
  path: string,
  handlers: Handlers,
  filter: (socket: Socket) => Duplex = (socket) => socket,
): Promise<AsyncDisposable> {
  const ignoreClient = ignore("errors concern a single client, which may die at any time");
  const http2 = createHttp2Server();
  http2.on("stream", (stream: ServerHttp2Stream, headers) => {
    respond(stream.on("error", ignoreClient), headers[":path"], handlers).catch(ignoreClient);
  });
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket.on("error", ignoreClient).once("close", () => sockets.delete(socket)));
    http2.emit("connection", filter(socket));
  });
  server.maxConnections = maxConnections;
  await once(server.listen(path), "listening");
  server.on("error", ignoreClient);
  return {
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
