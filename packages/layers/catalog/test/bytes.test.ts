import { readCounter, writeCounter } from "@revoada/utils";
import { expect, test } from "vitest";

test.each([0, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 32 + 1, 2 ** 33 - 1, 2 ** 48 + 2 ** 31, Number.MAX_SAFE_INTEGER])(
  "the counter %i is stored as a big-endian 64-bit integer",
  (counter) => {
    const bytes = Buffer.alloc(8, 255);
    writeCounter(bytes, 0, counter);
    expect([bytes.readBigUInt64BE(), readCounter(bytes, 0)]).toEqual([BigInt(counter), counter]);
  },
);
