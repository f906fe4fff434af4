import type { PlainValue } from "@revoada/fabric";
import { writeYaml } from "@revoada/format";
import { stringifyJson } from "@revoada/utils";
import { copy, type Json } from "../api/object.ts";
import type { Exchange } from "../http/exchange.ts";
import type { Presentation } from "./presentation.ts";

/** A list is sent in chunks of about this size. */
const chunkBytes = 256 * 1024;

/** The text of a list, piece by piece. Its metadata comes last, because the continue token is known only then. */
interface Layout {
  readonly type: string;
  readonly separator: Buffer;
  open(head: Json, field: string): string;
  item(item: Json): string;
  close(metadata: Json, isEmpty: boolean): string;
}

const compactJson: Layout = {
  type: "application/json",
  separator: Buffer.from(","),
  open: (head, field) => `${JSON.stringify(head).slice(0, -1)},"${field}":[`,
  item: (item) => stringifyJson(item),
  close: (metadata) => `],"metadata":${JSON.stringify(metadata)}}\n`,
};

const prettyJson: Layout = {
  ...compactJson,
  open: (head, field) => `${JSON.stringify(head, undefined, 2).slice(0, -2)},\n  "${field}": [`,
  item: (item) => `\n${stringifyJson(item, 2)}`.replaceAll("\n", "\n    "),
  close: (metadata, isEmpty) => `${isEmpty ? "" : "\n  "}],${JSON.stringify({ metadata }, undefined, 2).slice(1)}\n`,
};

const yaml: Layout = {
  type: "application/yaml",
  separator: Buffer.alloc(0),
  open: (head, field) => `${yamlOf(head)}${field}:\n`,
  item: (item) => yamlOf([item]),
  close: (metadata, isEmpty) => `${isEmpty ? "  []\n" : ""}${yamlOf({ metadata })}`,
};

function yamlOf(value: Json | readonly Json[]): string {
  return writeYaml(copy(value) as PlainValue);
}

/** Writes a list response. Items are encoded as they are added, so that a long list does not block the event loop at its end. */
export class ListWriter {
  readonly #exchange: Exchange;
  readonly #presentation: Presentation;
  /** Undefined for protobuf, which is encoded as a whole. */
  readonly #layout: Layout | undefined;
  readonly #items: unknown[] = [];
  readonly #chunks: Buffer[] = [];
  /** The pieces of the next chunk. */
  readonly #pieces: Buffer[];
  #bytes = 0;
  #count = 0;

  constructor(exchange: Exchange, presentation: Presentation) {
    const { head, items } = presentation.list();
    const json = exchange.isPretty ? prettyJson : compactJson;
    this.#exchange = exchange;
    this.#presentation = presentation;
    this.#layout = { json, yaml, protobuf: undefined }[presentation.format.encoding];
    this.#pieces = [Buffer.from(this.#layout?.open(head, items) ?? "")];
  }

  /** True if items may be added as encoded JSON. */
  get isCompactJson(): boolean {
    return this.#layout === compactJson;
  }

  /** Returns true when a chunk is ready for {@link flush}. */
  add(item: Json | Buffer): boolean {
    if (this.#layout === undefined) {
      this.#items.push(item);
      return false;
    }
    const text = Buffer.isBuffer(item) ? item : Buffer.from(this.#layout.item(item));
    if (this.#count++ > 0) this.#pieces.push(this.#layout.separator);
    this.#pieces.push(text);
    this.#bytes += text.length;
    if (this.#bytes < chunkBytes) return false;
    this.#chunks.push(Buffer.concat(this.#pieces.splice(0)));
    this.#bytes = 0;
    return true;
  }

  /** Sends the chunks that are ready. After the first, the status can no longer change. */
  async flush(): Promise<void> {
    if (this.#layout === undefined || this.#chunks.length === 0) return;
    if (!this.#exchange.response.headersSent) this.#exchange.beginLarge(200, this.#layout.type);
    for (const chunk of this.#chunks.splice(0)) await this.#exchange.write(chunk);
  }

  async end(resourceVersion: string, token?: string, remaining?: number): Promise<void> {
    const metadata = {
      resourceVersion,
      ...(token === undefined ? {} : { continue: token }),
      ...(remaining === undefined ? {} : { remainingItemCount: remaining }),
    };
    this.#exchange.subject = metadata;
    if (this.#layout === undefined) {
      const { head, items } = this.#presentation.list();
      return this.#exchange.send(200, { ...head, metadata, [items]: this.#items }, this.#presentation.format);
    }
    await this.flush();
    const rest = Buffer.concat([...this.#pieces, Buffer.from(this.#layout.close(metadata, this.#count === 0))]);
    if (this.#exchange.response.headersSent) this.#exchange.end(rest);
    else this.#exchange.sendText(200, rest, this.#layout.type);
  }
}
