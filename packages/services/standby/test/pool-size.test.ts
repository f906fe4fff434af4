import { expect, test } from "vitest";
import {
  type Chunk,
  diskOf,
  type Image,
  nextShrink,
  nextTrim,
  reservationFor,
  sizeFor,
} from "../src/core/pool-size.ts";
import { mebibyte } from "../src/core/space.ts";

const inBytes = <Fields extends Record<string, number>>(fields: Fields) =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [`${name}Bytes`, value * mebibyte]));
const imageOf = (fields: Record<string, number>, isElastic = true) =>
  ({
    ...inBytes({ size: 9_000, reserved: 320, end: 273, ahead: 0, limit: Infinity, borrowed: 0, ...fields }),
    isElastic,
  }) as Image;
const disk = (spare: number, kept = 512) => ({ spareBytes: spare * mebibyte, keptBytes: kept * mebibyte });

test("pools leave the node twice its reserve, and quiet ones a twentieth of a small disk", () => {
  expect(diskOf(3_000, 10_000, 200)).toEqual({ spareBytes: 2_100, keptBytes: 500 });
  expect(diskOf(500, 10_000, 200)).toEqual({ spareBytes: 0, keptBytes: 100 });
  expect(diskOf(100, 10_000, 200)).toEqual({ spareBytes: 0, keptBytes: 0 });
});

test.each([
  ["keeps a reservation that covers its chunks", imageOf({}), disk(9_000), 320],
  ["covers a new chunk and a margin", imageOf({ end: 529 }), disk(9_000), 576],
  ["stays ahead of a fast program", imageOf({ end: 529, ahead: 1_000 }), disk(9_000), 1_568],
  ["reserves nothing beyond its limit", imageOf({ end: 529, ahead: 1_000, limit: 800 }), disk(9_000), 800],
  ["has a large margin without a sparse part", imageOf({ size: 320 }, false), disk(9_000), 800],
  ["gets a little of the kept room while it is quiet", imageOf({ size: 320, end: 320 }), disk(0), 352],
  ["gets none while it is busy", imageOf({ size: 320, end: 320, ahead: 100 }), disk(0), 320],
  ["gets no more than its share", imageOf({ size: 320, end: 320, borrowed: 128 }), disk(0), 320],
  ["gets the kept room for a chunk that exists", imageOf({ end: 529, ahead: 100 }), disk(0), 544],
  ["that is new stays so under a low limit", imageOf({ size: 64, reserved: 64, end: 60, limit: 64 }), disk(9_000), 64],
  ["that is new grows to the least size", imageOf({ size: 64, reserved: 64, end: 17 }), disk(9_000), 256],
  ["that is new does not grow part of the way", imageOf({ size: 64, reserved: 64, end: 17 }), disk(100), 64],
])("a pool %s", (_, image, room, mebibytes) => {
  expect(reservationFor(image, room)).toBe(mebibytes * mebibyte);
});

test("a file system never promises more than its disk has, and follows that in few steps", () => {
  let image = imageOf({ size: 320 });
  const sizes = new Set<number>();
  for (let spare = 100_000; spare >= 0; spare -= 10) {
    image = { ...image, sizeBytes: sizeFor(image, spare * mebibyte) };
    sizes.add(image.sizeBytes);
    const share = (image.sizeBytes - image.reservedBytes) / mebibyte;
    if (share > spare || share < 0.75 * spare - 16) expect.fail(`${share} MiB are promised, of ${spare}`);
  }
  expect(image.sizeBytes).toBe(image.reservedBytes);
  expect(sizes.size).toBeLessThan(80);
});

function layoutOf(chunks: string, data: number, reserved: number) {
  const parsed = Array.from(chunks.matchAll(/([dm])(\d+)\+(\d+)/g), ([, kind, start, length]): Chunk => ({
    isData: kind === "d",
    startBytes: Number(start) * mebibyte,
    bytes: Number(length) * mebibyte,
  }));
  return {
    chunks: parsed,
    dataBytes: data * mebibyte,
    metadataBytes: mebibyte,
    newChunkBytes: 256 * mebibyte,
    reservedBytes: reserved * mebibyte,
    hasLiveFiles: false,
  };
}

test.each([
  ["halves a long tail", layoutOf("m1+15 d16+256", 200, 2_320), { type: "cut", toBytes: 1_296 * mebibyte }],
  ["packs chunks that are mostly empty", layoutOf("m1+15 d16+1024", 100, 1_072), { type: "pack", percent: 10 }],
  ["moves the last chunk into a gap", layoutOf("m1+15 d272+256", 200, 560), { chunk: { startBytes: 272 * mebibyte } }],
  ["cuts the rest of the tail", layoutOf("m1+15 d16+256", 200, 560), { type: "cut", toBytes: 304 * mebibyte }],
  ["first moves a large chunk out of the way", layoutOf("m1+15 d16+8 m56+256", 2, 352), { type: "move" }],
  ["then cuts a small pool to the least size", layoutOf("m1+15 d16+8 m264+256", 2, 560), { toBytes: 256 * mebibyte }],
])("a pool that shrinks %s", (_, layout, step) => {
  expect(nextShrink(layout) ?? nextTrim(layout)).toMatchObject(step);
});

test.each([
  ["keeps the large chunk of a small pool", layoutOf("m1+15 d16+8 d24+256", 6, 320), undefined],
  ["keeps room for a new chunk beside a full one", layoutOf("m1+15 d16+256", 250, 800), 560],
  ["needs no such room if its chunks have as much", layoutOf("m1+15 d16+256 d272+256", 250, 800), 560],
  [
    "keeps room for a chunk of 1 GiB, if the kernel makes those",
    { ...layoutOf("m1+15 d16+1024", 1_000, 2_560), newChunkBytes: 1_024 * mebibyte },
    2_096,
  ],
])("a pool that shrinks under a program %s", (_, given, mebibytes) => {
  const layout = { ...given, hasLiveFiles: true };
  expect(nextShrink(layout) ?? nextTrim(layout)).toEqual(mebibytes && { type: "cut", toBytes: mebibytes * mebibyte });
});

test("a kernel that makes chunks of 1 GiB does not get the same data moved again and again", () => {
  const layout = { ...layoutOf("m1+15 d528+1024", 200, 1_584), newChunkBytes: 1_024 * mebibyte };
  expect(nextShrink(layout) ?? nextTrim(layout)).toBeUndefined();
});

test("a pool with a partly used chunk for each size of extents is left alone", () => {
  const layout = layoutOf("m1+15 d16+256 d272+256 d528+256", 200, 816);
  expect(nextShrink(layout) ?? nextTrim(layout)).toBeUndefined();
});
