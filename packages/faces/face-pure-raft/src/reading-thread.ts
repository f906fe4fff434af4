/** The tasks of the thread for large bodies. Bytes are copied, because cloning a view would send its whole buffer. */
import { defaultFormats } from "@revoada/format";
import {
  type Body,
  type BodyInput,
  type Conversion,
  convertStored,
  type EncodedResource,
  readBody,
} from "./read-body.ts";

export function read(input: BodyInput): readonly EncodedResource[] {
  return readBody(defaultFormats(), input).map(({ ref, key, value }) => ({
    ref,
    key: new Uint8Array(key),
    value: new Uint8Array(value),
  }));
}

export function convert(bytes: Uint8Array, conversion: Conversion): Body {
  const { format, body } = convertStored(defaultFormats(), bytes, conversion);
  return { format, body: new Uint8Array(body) };
}
