import { STATUS_CODES } from "node:http";
import { maxMessageBytes } from "../core/limits.ts";
import type { Reply } from "../core/messages.ts";
import { statusCodes, type StatusError } from "../core/status.ts";
import type { Exchange, Protocol } from "./exchange.ts";
import { parseJson, toJson } from "./json.ts";
import { isOpen, type Outbox, reset } from "./outbox.ts";
import { hasPages, jsonPieces } from "./paged-message.ts";
import type { MessageType } from "./schema.ts";
import { checkMessageLength, JsonSplitter, type Splitter } from "./splitters.ts";

const headers = { "content-type": "application/json" };

/** A call in the JSON of etcd's gateway. */
export class GatewayProtocol implements Protocol {
  readonly splitter: Splitter = new JsonSplitter();
  readonly #exchange: Exchange;
  readonly #outbox: Outbox;
  #state: "new" | "between messages" | "within a message" = "new";

  constructor(exchange: Exchange, outbox: Outbox) {
    this.#exchange = exchange;
    this.#outbox = outbox;
  }

  decode(type: MessageType, bytes: Buffer | undefined): object {
    const request = parseJson(type, bytes?.toString() ?? "");
    if ((bytes?.length ?? 0) > maxMessageBytes) checkMessageLength(type.encode(request).len);
    return request;
  }

  async reply(type: MessageType, message: Reply): Promise<void> {
    if (!hasPages(type, message)) return this.answer(200, toJson(type, message));
    this.#exchange.respond(200, headers);
    this.#state = "within a message";
    const { output } = this.#exchange;
    for await (const text of jsonPieces(type, message)) {
      await this.#write(text);
      if (!isOpen(output)) return;
    }
    output.end();
  }

  /** Some clients take each HTTP chunk for one message, so a message is one write. */
  send(type: MessageType, message: Reply): Promise<void> | undefined {
    if (this.#state === "new") this.#exchange.respond(200, headers);
    this.#state = "between messages";
    return this.#write(`${JSON.stringify({ result: toJson(type, message) })}\n`);
  }

  /** Builds of etcd 3.5 differ in their version of grpc-gateway. Errors have the fields of both. */
  end(error?: StatusError): void {
    const { output } = this.#exchange;
    if (!isOpen(output)) return;
    if (this.#state === "within a message") return reset(output);
    if (error === undefined) {
      if (this.#state === "new") this.#exchange.respond(200, headers);
      return void output.end();
    }
    const { message } = error;
    const { grpc: code, http } = statusCodes[error.status];
    if (this.#state === "new") return this.answer(http, { error: message, code, message });
    const details = { code, grpc_code: code, http_code: http, message, http_status: STATUS_CODES[http] };
    output.end(`${JSON.stringify({ error: details })}\n`);
  }

  /** Sends a whole response: JSON, or plain text for a string. */
  answer(status: number, body: object | string): void {
    const isText = typeof body === "string";
    const bytes = Buffer.from(isText ? body : JSON.stringify(body));
    this.#exchange.respond(status, {
      ...(isText ? { "content-type": "text/plain" } : headers),
      "content-length": bytes.length,
    });
    this.#outbox.end(this.#exchange.output, bytes);
  }

  #write(text: string): Promise<void> | undefined {
    return this.#outbox.write(this.#exchange.output, Buffer.from(text));
  }
}
