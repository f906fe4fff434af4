import { beginsWithByteOrderMark } from "@revoada/fabric/cbor";
import { type DecodeOptions, type Token, Tokenizer } from "cborg";

/** Reads texts whole: cborg drops a U+FEFF at their start. */
export class TextTokenizer extends Tokenizer {
  constructor(bytes: Uint8Array, options: DecodeOptions) {
    // `Buffer.slice` would alias the input.
    super(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length), options);
  }

  override next(): Token {
    const start = this.pos();
    const token = super.next();
    if (beginsWithByteOrderMark(this.data, start)) token.value = `\ufeff${token.value as string}`;
    return token;
  }
}
