import type { StoreRange, StoreReader, StoreTransaction } from "@revoada/fabric";
import { copyBytes } from "@revoada/utils";

/** The first key above all with a prefix, which must have a byte below 255. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte < 255);
  const end = copyBytes(prefix, 0, last + 1);
  end[last] = (prefix[last] as number) + 1;
  return end;
}

/** The bytes of a record are valid only until the next one is read. */
export function scan(reader: StoreReader, tree: string, range: StoreRange): ReturnType<StoreReader["range"]> {
  return reader.peekRange?.(tree, range) ?? reader.range(tree, range);
}

export function erase(transaction: StoreTransaction, tree: string, key: Uint8Array): void {
  if (transaction.erase === undefined) transaction.delete(tree, key);
  else transaction.erase(tree, key);
}
