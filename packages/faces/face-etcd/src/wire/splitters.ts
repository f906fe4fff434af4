import { gunzipSync } from "node:zlib";
import { messageOf } from "@revoada/utils";
import { maxMessageBytes } from "../core/limits.ts";
import { errors, StatusError } from "../core/status.ts";

/** Cuts the body of a request into messages. */
export interface Splitter {
  /** The messages that this chunk completes. Together they hold every byte of the body. */
  push(chunk: Buffer): Buffer[];
  /** What remains at the end of the body. */
  end(): Buffer[];
  /** Decompresses a message, if it is compressed. */
  expand?(message: Buffer): Buffer;
}

/** A gRPC message begins with a flag for compression and its length. */
export const prefixBytes = 5;

/** Collects bytes in one buffer, so that tiny chunks cost no more memory than large ones. */
class Pending {
  #bytes: Buffer | undefined;
  length = 0;

  add(chunk: Buffer): void {
    if (chunk.length === 0) return;
    const length = this.length + chunk.length;
    if (this.#bytes === undefined || length > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(2 * length);
      this.#bytes?.copy(larger, 0, 0, this.length);
      this.#bytes = larger;
    }
    chunk.copy(this.#bytes, this.length);
    this.length = length;
  }

  /** Removes the collected bytes and returns them, followed by `last`. */
  take(last: Buffer): Buffer {
    if (this.#bytes === undefined) return last;
    const all = Buffer.concat([this.#bytes.subarray(0, this.length), last]);
    [this.#bytes, this.length] = [undefined, 0];
    return all;
  }
}

export class GrpcSplitter implements Splitter {
  readonly #pending = new Pending();
  readonly #isGzip: boolean;
  #needed = prefixBytes;

  constructor(isGzip = false) {
    this.#isGzip = isGzip;
  }

  expand(message: Buffer): Buffer {
    if (message[0] === 0) return message;
    try {
      const body = gunzipSync(message.subarray(prefixBytes), { maxOutputLength: maxMessageBytes });
      return Buffer.concat([message.subarray(0, prefixBytes), body]);
    } catch (error) {
      if (error instanceof RangeError)
        throw new StatusError("ResourceExhausted", `grpc: the decompressed message exceeds ${maxMessageBytes} bytes`);
      throw new StatusError("Internal", `grpc: failed to decompress the message: ${messageOf(error)}`);
    }
  }

  push(chunk: Buffer): Buffer[] {
    if (this.#pending.length + chunk.length < this.#needed) {
      this.#pending.add(chunk);
      return [];
    }
    const messages: Buffer[] = [];
    let bytes = this.#pending.take(chunk);
    while (bytes.length >= prefixBytes) {
      const length = bytes.readUInt32BE(1);
      if (bytes[0] !== 0 && !this.#isGzip)
        throw new StatusError("Unimplemented", "grpc: only gzip can be decompressed");
      checkMessageLength(length);
      this.#needed = prefixBytes + length;
      if (bytes.length < this.#needed) break;
      messages.push(bytes.subarray(0, this.#needed));
      bytes = bytes.subarray(this.#needed);
      this.#needed = prefixBytes;
    }
    this.#pending.add(bytes);
    return messages;
  }

  end(): Buffer[] {
    if (this.#pending.length > 0) throw new StatusError("Internal", "grpc: the request ends within a message");
    return [];
  }
}

const [quote, backslash, openBrace, closeBrace] = Buffer.from('"\\{}');
/** Leaves room for base64. */
const maxJsonBytes = 1.5 * maxMessageBytes;

/** The gateway's streams are JSON objects in a row, with or without line breaks. */
export class JsonSplitter implements Splitter {
  readonly #pending = new Pending();
  #depth = 0;
  #state: "outside" | "string" | "escape" = "outside";

  push(chunk: Buffer): Buffer[] {
    const messages: Buffer[] = [];
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at];
      if (this.#state === "escape") this.#state = "string";
      else if (byte === quote) this.#state = this.#state === "string" ? "outside" : "string";
      else if (this.#state === "string") this.#state = byte === backslash ? "escape" : "string";
      else if (byte === openBrace) this.#depth++;
      else if (byte === closeBrace && --this.#depth === 0) {
        messages.push(this.#pending.take(chunk.subarray(start, at + 1)));
        start = at + 1;
      }
    }
    this.#pending.add(chunk.subarray(start));
    if (this.#pending.length > maxJsonBytes) throw errors.tooLarge;
    return messages;
  }

  end(): Buffer[] {
    const rest = this.#pending.take(Buffer.alloc(0));
    return rest.toString().trim() === "" ? [] : [rest];
  }
}

/** Refuses a request by its length as protobuf. */
export function checkMessageLength(length: number): void {
  if (length > maxMessageBytes)
    throw new StatusError(
      "ResourceExhausted",
      `grpc: received message larger than max (${length} vs. ${maxMessageBytes})`,
    );
}
