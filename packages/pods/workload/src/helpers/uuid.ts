const hexDigits = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** Sixteen random bytes as a UUID of version 4. */
export function uuidOf(random: Uint8Array): string {
  let text = "";
  for (let index = 0; index < 16; index++) {
    let byte = random[index] as number;
    if (index === 6) byte = (byte & 0x0f) | 0x40;
    if (index === 8) byte = (byte & 0x3f) | 0x80;
    if (index === 4 || index === 6 || index === 8 || index === 10) text += "-";
    text += hexDigits[byte] as string;
  }
  return text;
}

/** True for the uid that faces derive for an object that was stored without one: a UUID of version 8. */
export function isDerivedUid(uid: string): boolean {
  return /^[\da-f]{8}-[\da-f]{4}-8/.test(uid);
}
