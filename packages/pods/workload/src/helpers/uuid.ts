/** Sixteen random bytes as a UUID of version 4. */
export function uuidOf(random: Uint8Array): string {
  const hex = random.toHex();
  const variant = "89ab".charAt(((random[8] as number) >> 4) & 3);
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

/** True for the uid that faces derive for an object that was stored without one: a UUID of version 8. */
export function isDerivedUid(uid: string): boolean {
  return /^[\da-f]{8}-[\da-f]{4}-8/.test(uid);
}
