import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import type { Socket } from "node:net";
import type { Readable, Writable } from "node:stream";
import type { Reply } from "../core/messages.ts";
import type { StatusError } from "../core/status.ts";
import type { MessageType } from "./schema.ts";
import type { Splitter } from "./splitters.ts";

/** One request and its response, in either version of HTTP. */
export interface Exchange {
  readonly socket: Socket;
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly input: Readable;
  /** Emits `close` when the response is complete or the client is gone. */
  readonly output: Writable;
  /** Sends the headers, unless the client is gone. `trailers` is called after the body; only HTTP/2 has them. */
  respond(status: number, headers: OutgoingHttpHeaders, trailers?: () => OutgoingHttpHeaders): void;
  /** Sends a response without a body. */
  respondEmpty?(headers: OutgoingHttpHeaders): void;
}

/** The encoding of one call: gRPC or JSON. */
export interface Protocol {
  readonly splitter: Splitter;
  /** `bytes` is undefined if the request has no message. */
  decode(type: MessageType, bytes: Buffer | undefined): object;
  /** Sends the only message and ends the response. */
  reply(type: MessageType, message: Reply): Promise<void> | void;
  /** Sends a message of a stream. If the client is behind, returns a promise that resolves when it can take more, or is gone. */
  send(type: MessageType, message: Reply): Promise<void> | undefined;
  /** Ends the response, unless it has ended. */
  end(error?: StatusError): void;
}
