/**
 * True if a text stays one field of a `resolv.conf` or a hosts file: it has no white space or control character, and nothing that begins a
 * comment.
 */
export function isResolverWord(text: string): boolean {
  return !/[\s\p{Cc}#;]/u.test(text);
}
