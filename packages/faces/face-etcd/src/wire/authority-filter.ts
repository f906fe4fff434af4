/**
 * Replaces the `:authority` of HTTP/2 requests. Some of etcd's Go clients send a list of endpoints there, such as `#initially=[…]`. Go's server accepts
 * that; Node resets the stream and has no option against it.
 *
 * The replacement is never longer than the original. So the server's HPACK table evicts no entry before the client's does, and all indexes stay valid
 * (RFC 7541, 2.3.3 and 4.4).
 */
const prefaceBytes = 24;
const frameHeaderBytes = 9;
/** Node ends a connection that sends a larger frame. */
const maxFrameBytes = 16_384;
const headersType = 1;
const paddedFlag = 0x08;
const priorityFlag = 0x20;
const authorityIndex = 1;
const replacement = Buffer.from("\u0001e");

export class AuthorityFilter {
  /** The bytes up to the next frame. */
  #skip = prefaceBytes;
  #held: Buffer | undefined;

  /** Takes the client's bytes in order, and returns those that can be passed on. */
  push(chunk: Buffer): Buffer {
    const bytes = this.#held === undefined ? chunk : Buffer.concat([this.#held, chunk]);
    const parts: Buffer[] = [];
    let passed = 0;
    let at = this.#skip;
    while (at + frameHeaderBytes <= bytes.length) {
      const length = bytes.readUIntBE(at, 3);
      const end = at + frameHeaderBytes + length;
      if (bytes[at + 3] === headersType && length <= maxFrameBytes) {
        if (end > bytes.length) break;
        const value = findAuthority(bytes, at, end);
        if (value !== undefined) {
          bytes.writeUIntBE(length - (value.end - value.start) + replacement.length, at, 3);
          parts.push(bytes.subarray(passed, value.start), replacement);
          passed = value.end;
        }
      }
      at = end;
    }
    this.#skip = Math.max(0, at - bytes.length);
    this.#held = at < bytes.length ? bytes.subarray(at) : undefined;
    const rest = bytes.subarray(passed, at);
    return parts.length === 0 ? rest : Buffer.concat([...parts, rest]);
  }
}

/** The place of a literal value of `:authority` in a HEADERS frame, with its length (RFC 7541, 5 and 6). */
function findAuthority(bytes: Buffer, frame: number, end: number): { start: number; end: number } | undefined {
  const flags = bytes[frame + 4] ?? 0;
  if (flags & paddedFlag) return undefined;
  let at = frame + frameHeaderBytes + (flags & priorityFlag ? 5 : 0);
  const readInteger = (mask: number): number => {
    let value = (bytes[at++] ?? 0) & mask;
    for (let shift = 0, hasMore = value === mask; hasMore && shift < 28; shift += 7) {
      const byte = bytes[at++] ?? 0;
      value += (byte & 0x7f) << shift;
      hasMore = byte >= 0x80;
    }
    return value;
  };
  const skipString = (): number => {
    const length = readInteger(0x7f);
    at += length;
    return length;
  };
  // oxlint-disable-next-line no-unmodified-loop-condition -- the readers above advance it
  while (at < end) {
    const first = bytes[at] ?? 0;
    const isIndexed = first >= 0x80;
    const isTableSize = first >> 5 === 1;
    if (isIndexed || isTableSize) {
      readInteger(isIndexed ? 0x7f : 0x1f);
      continue;
    }
    const name = readInteger(first >= 0x40 ? 0x3f : 0x0f);
    if (name === 0) skipString();
    const start = at;
    if (skipString() > 0 && name === authorityIndex && at <= end) return { start, end: at };
  }
  return undefined;
}
