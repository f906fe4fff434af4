import type { OutgoingHttpHeaders } from "node:http";
import { messageOf } from "@revoada/utils";
import protobuf from "protobufjs";
import type { Reply } from "../core/messages.ts";
import { statusCodes, StatusError } from "../core/status.ts";
import type { Exchange, Protocol } from "./exchange.ts";
import { isOpen, type Outbox, reset } from "./outbox.ts";
import { hasPages, measureProtobuf } from "./paged-message.ts";
import type { MessageType } from "./schema.ts";
import { GrpcSplitter, prefixBytes, type Splitter } from "./splitters.ts";

const headers = { "content-type": "application/grpc" };
const maxReplyBytes = 2 ** 31 - 1;
const unitsMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };

/** Reads the header `grpc-timeout`. Undefined without one, and for one that is longer than a timer can wait. */
export function timeoutMsOf(header: unknown): number | undefined {
  if (typeof header !== "string") return undefined;
  const timeoutMs = Math.ceil(Number(header.slice(0, -1)) * (unitsMs[header.slice(-1)] ?? Number.NaN));
  if (!(timeoutMs >= 0)) throw new StatusError("Internal", "malformed grpc-timeout");
  return timeoutMs < 2 ** 31 ? timeoutMs : undefined;
}

/** Encodes a message behind its prefix. `restBytes` of the same message follow later. */
export function frame(type: MessageType, message: object, restBytes = 0): Buffer {
  const bytes = type.encode(message, protobuf.Writer.create().bool(false).fixed32(0)).finish() as Buffer;
  const length = bytes.length - prefixBytes + restBytes;
  if (length > maxReplyBytes)
    throw new StatusError(
      "ResourceExhausted",
      `grpc: trying to send message larger than max (${length} vs. ${maxReplyBytes})`,
    );
  bytes.writeUInt32BE(length, 1);
  return bytes;
}

function trailersOf(error: StatusError | undefined): OutgoingHttpHeaders {
  if (error === undefined) return { "grpc-status": "0" };
  const message = error.message
    .slice(0, 1_024)
    .toWellFormed()
    .replace(/[^ -$&-~]+/g, encodeURIComponent);
  return { "grpc-status": statusCodes[error.status].grpc, "grpc-message": message };
}

/** A call in gRPC. */
export class GrpcProtocol implements Protocol {
  readonly splitter: Splitter;
  readonly #exchange: Exchange;
  readonly #outbox: Outbox;
  #state: "new" | "between messages" | "within a message" = "new";
  #error: StatusError | undefined;

  constructor(exchange: Exchange, outbox: Outbox) {
    this.splitter = new GrpcSplitter(exchange.headers["grpc-encoding"] === "gzip");
    this.#exchange = exchange;
    this.#outbox = outbox;
  }

  decode(type: MessageType, bytes: Buffer | undefined): object {
    if (bytes === undefined) throw new StatusError("Internal", "grpc: the request has no message");
    try {
      return type.decode(protobuf.Reader.create(bytes).skip(prefixBytes));
    } catch (error) {
      throw new StatusError("Internal", `grpc: error unmarshalling request: ${messageOf(error)}`);
    }
  }

  reply(type: MessageType, message: Reply): Promise<void> | void {
    if (hasPages(type, message)) return this.#replyInPages(type, message);
    const bytes = frame(type, message);
    this.#begin();
    this.#outbox.end(this.#exchange.output, bytes);
  }

  send(type: MessageType, message: Reply): Promise<void> | undefined {
    this.#begin();
    return this.#outbox.write(this.#exchange.output, frame(type, message));
  }

  end(error?: StatusError): void {
    const { output } = this.#exchange;
    if (!isOpen(output)) return;
    this.#error = error;
    if (this.#state === "new") this.#exchange.respondEmpty?.({ ...headers, ...trailersOf(error) });
    else if (this.#state === "within a message") reset(output);
    else output.end();
  }

  #begin(): void {
    if (this.#state !== "new") return;
    this.#state = "between messages";
    this.#exchange.respond(200, headers, () => trailersOf(this.#error));
  }

  async #replyInPages(type: MessageType, message: Reply): Promise<void> {
    const { output } = this.#exchange;
    const { length, pieces } = await measureProtobuf(type, message, () => isOpen(output));
    const start = frame(type, {}, length);
    this.#begin();
    this.#state = "within a message";
    await this.#outbox.write(output, start);
    for (const piece of pieces) {
      for await (const bytes of piece instanceof Uint8Array ? [piece] : piece()) {
        if (!isOpen(output)) return;
        if (bytes.length > 0) await this.#outbox.write(output, bytes);
      }
    }
    this.#state = "between messages";
    this.end();
  }
}
