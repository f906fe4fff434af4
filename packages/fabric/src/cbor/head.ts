/** The major types of RFC 8949 §3.1: the top three bits of an item's initial byte. */
export const cborMajor = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5, tag: 6, simple: 7 } as const;

/** Initial bytes of major type 7. */
export const cborSimple = {
  false: 0xf4,
  true: 0xf5,
  null: 0xf6,
  undefined: 0xf7,
  float16: 0xf9,
  float32: 0xfa,
  float64: 0xfb,
} as const;

/** The largest encoding of a number, or of the head of another item. */
export const maxHeadBytes = 9;
