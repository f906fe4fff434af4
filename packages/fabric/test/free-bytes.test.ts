import { expect, test } from "vitest";
import { freeBytesOf } from "../src/node/free-bytes.ts";

const never = (): Promise<never> => Promise.reject(new Error("it need not be asked"));

test("free space is counted in blocks, not in transfer sizes", async () => {
  expect(await freeBytesOf({ bavail: 100, bsize: 1_048_576, frsize: 4096 }, never)).toBe(409_600);
});

test("without frsize, the block size is queried if the transfer size exceeds a usual block", async () => {
  expect(await freeBytesOf({ bavail: 100, bsize: 1_048_576 }, async () => 4096)).toBe(409_600);
  expect(await freeBytesOf({ bavail: 100, bsize: 4096 }, never)).toBe(409_600);
  expect(await freeBytesOf({ bavail: 100, bsize: 131_072 }, async () => undefined)).toBe(13_107_200);
});
