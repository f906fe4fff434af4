/** base64url without padding (RFC 4648 §5). */
export function toBase64url(bytes: Uint8Array): string {
  return bytes.toBase64({ alphabet: "base64url", omitPadding: true });
}

/** The bytes of a text that {@link toBase64url} could have made, undefined for any other. */
export function fromBase64url(text: string): Uint8Array | undefined {
  if (text.length % 4 === 1 || /[^\w-]/.test(text)) return undefined;
  const bytes = Uint8Array.fromBase64(text, { alphabet: "base64url" });
  // Bits that no byte holds must be zero, or several texts would mean the same bytes.
  return toBase64url(bytes) === text ? bytes : undefined;
}
