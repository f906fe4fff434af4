import { createCipheriv } from "node:crypto";

export const mebibyte = 1_048_576;

/** One pseudo-random MiB, repeated. */
export function randomChunks(mebibytes: number, seed: number): Uint8Array[] {
  const chunk = createCipheriv("aes-128-ctr", Buffer.alloc(16, seed), Buffer.alloc(16)).update(Buffer.alloc(mebibyte));
  return Array.from({ length: mebibytes }, () => chunk);
}
