import { constants, createDeflate, createInflate, type Deflate, type Inflate } from "node:zlib";

/** Names and values that the dictionary of SPDY/3 holds with their lengths (draft 3, §2.6.10.1). */
const dictionaryWords =
  "options head post put delete trace accept accept-charset accept-encoding accept-language accept-ranges age allow authorization cache-control connection content-base content-encoding content-language content-length content-location content-md5 content-range content-type date etag expect expires from host if-match if-modified-since if-none-match if-range if-unmodified-since last-modified location max-forwards pragma proxy-authenticate proxy-authorization range referer retry-after server te trailer transfer-encoding upgrade user-agent vary via warning www-authenticate method get status 200_OK version HTTP/1.1 url public set-cookie keep-alive origin";

const dictionaryTail =
  "100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Unauthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented503 Service UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,application/xml,application/xhtml+xml,text/plain,text/javascript,publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.";

function lengthPrefixed(text: string): Buffer {
  const bytes = Buffer.from(text, "latin1");
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

/** The preset zlib dictionary. */
const spdyDictionary: Buffer = Buffer.concat([
  ...dictionaryWords.split(" ").map((word) => lengthPrefixed(word.replace("_", " "))),
  Buffer.from(dictionaryTail, "latin1"),
]);

const maxHeaders = 100;
const maxHeaderBytes = 64 * 1024;

/** The headers of a stream, by names in lower case. */
export type SpdyHeaders = ReadonlyMap<string, string>;

function parseHeaders(block: Buffer): SpdyHeaders {
  const headers = new Map<string, string>();
  const count = block.readUInt32BE(0);
  if (count > maxHeaders) throw new Error(`${count} headers are too many`);
  let offset = 4;
  const text = (): string => {
    const end = offset + 4 + block.readUInt32BE(offset);
    if (end > block.length) throw new Error("a header is cut off");
    const part = block.toString("latin1", offset + 4, end);
    offset = end;
    return part;
  };
  for (let index = 0; index < count; index += 1) {
    const name = text().toLowerCase();
    headers.set(name, text());
  }
  return headers;
}

function headerBlock(headers: SpdyHeaders): Buffer {
  const count = Buffer.alloc(4);
  count.writeUInt32BE(headers.size);
  return Buffer.concat([count, ...[...headers].flat().map(lengthPrefixed)]);
}

/** A stored deflate block (RFC 1951, §3.2.4). */
function storedBlock(bytes: Buffer): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt16LE(bytes.length, 1);
  head.writeUInt16LE(~bytes.length & 0xffff, 3);
  return Buffer.concat([head, bytes]);
}

/** Encodes headers without compressing them, which needs no zlib state. All blocks of a connection form one zlib stream, which the first begins. */
export function storedHeaders(headers: SpdyHeaders, isFirst: boolean): Buffer {
  const zlibHeader = Buffer.from(isFirst ? [0x78, 0x01] : []);
  // The empty block is a sync flush, without which the receiver waits for more.
  return Buffer.concat([zlibHeader, storedBlock(headerBlock(headers)), storedBlock(Buffer.alloc(0))]);
}

/** Without a size, `read` returns only the first chunk. */
function outputOf(stream: Inflate | Deflate): Buffer {
  return (stream.read(stream.readableLength) as Buffer | null) ?? Buffer.alloc(0);
}

/** The header codec of one connection. Each direction is one continuous zlib stream. */
export class SpdyHeaderCodec implements Disposable {
  readonly #inflate: Inflate = createInflate({ dictionary: spdyDictionary });
  readonly #deflate: Deflate = createDeflate({ dictionary: spdyDictionary });

  async decode(bytes: Uint8Array): Promise<SpdyHeaders> {
    const stream = this.#inflate;
    const block = await new Promise<Buffer>((resolve, reject) => {
      stream.once("error", reject);
      stream.write(bytes, () => {
        stream.off("error", reject);
        resolve(outputOf(stream));
      });
    });
    if (block.length > maxHeaderBytes) throw new Error(`${block.length} bytes of headers are too many`);
    return parseHeaders(block);
  }

  async encode(headers: SpdyHeaders): Promise<Buffer> {
    const block = headerBlock(headers);
    const stream = this.#deflate;
    return new Promise((resolve) => {
      stream.write(block);
      stream.flush(constants.Z_SYNC_FLUSH, () => resolve(outputOf(stream)));
    });
  }

  [Symbol.dispose](): void {
    this.#inflate.destroy();
    this.#deflate.destroy();
  }
}
