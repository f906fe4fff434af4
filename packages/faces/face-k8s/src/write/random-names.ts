import type { Random } from "@revoada/fabric";
import { uuidOf } from "@revoada/workload/internal/controller";

/** No vowels or look-alike characters, so that names spell no words. */
const letters = "bcdfghjklmnpqrstvwxz2456789";
const suffixLength = 5;
const maxBaseLength = 58;

/** A name that begins with `base` and ends in five random characters. */
export function randomName(base: string, random: Random): string {
  let suffix = "";
  for (let index = 0; index < suffixLength; index += 1) suffix += letters[random.uint32() % letters.length];
  return `${base.slice(0, maxBaseLength)}${suffix}`;
}

/** A random UUID (RFC 9562, version 4). */
export function randomUid(random: Random): string {
  return uuidOf(random.bytes(16));
}
