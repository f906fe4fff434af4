import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import { performServerHandshake, type ServerHttp2Stream, type ServerOptions } from "node:http2";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Capacity } from "../core/limits.ts";
import { AuthorityFilter } from "../wire/authority-filter.ts";
import type { Exchange } from "../wire/exchange.ts";

const connectionWindowBytes = 4_194_304;

function sessionOptions({ calls, unsentBytes }: Capacity): ServerOptions {
  return {
    settings: { maxConcurrentStreams: calls, initialWindowSize: 262_144 },
    // In megabytes. Node refuses new streams beyond it; the outbox has the limit that counts.
    maxSessionMemory: Math.ceil((2 * unsentBytes) / 1e6),
    // While there is no leader, a client may cancel all its calls.
    streamResetBurst: 2 * calls,
    streamResetRate: 1_000,
  };
}

function ignore(): void {}

class Http2Exchange implements Exchange {
  readonly socket: Socket;
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly input: ServerHttp2Stream;
  readonly output: ServerHttp2Stream;

  constructor(socket: Socket, stream: ServerHttp2Stream, headers: IncomingHttpHeaders) {
    this.socket = socket;
    this.method = String(headers[":method"]);
    this.path = String(headers[":path"]);
    this.headers = headers;
    this.input = this.output = stream.on("error", ignore);
  }

  respond(status: number, headers: OutgoingHttpHeaders, trailers?: () => OutgoingHttpHeaders): void {
    if (!this.#canRespond()) return;
    const stream = this.output;
    const options = { waitForTrailers: trailers !== undefined, sendDate: false };
    stream.respond({ ":status": status, ...headers }, options);
    if (trailers === undefined) return;
    stream.on("wantTrailers", () => stream.sendTrailers(trailers()));
  }

  respondEmpty(headers: OutgoingHttpHeaders): void {
    if (this.#canRespond()) this.output.respond(headers, { endStream: true });
  }

  #canRespond(): boolean {
    return !this.output.destroyed && !this.output.closed && !this.output.headersSent;
  }
}

/** The socket as Node's HTTP/2 sees it: behind the authority filter. */
function filtered(socket: Socket): Duplex {
  const filter = new AuthorityFilter();
  const stream = new Duplex({
    read: () => socket.resume(),
    writev(chunks, done) {
      if (socket.write(Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer))) || socket.destroyed) done();
      else socket.once("drain", done);
    },
    final: (done) => socket.end(done),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  socket.on("data", (chunk: Buffer) => {
    if (!stream.push(filter.push(chunk))) socket.pause();
  });
  socket.on("end", () => socket.destroy()).on("close", () => stream.destroy());
  return stream.on("error", ignore);
}

/** Serves HTTP/2 on a connection. Clients may ping as often as they like. */
export function serveHttp2(socket: Socket, capacity: Capacity, handle: (exchange: Exchange) => void): void {
  const session = performServerHandshake(filtered(socket), sessionOptions(capacity));
  session.setLocalWindowSize(connectionWindowBytes);
  session.on("error", ignore).on("close", () => socket.destroy());
  session.on("stream", (stream, headers) => handle(new Http2Exchange(socket, stream, headers)));
}
