const mappedPrefix = "::ffff:";

/**
 * The key by which a socket's remote address is rate-limited: an IPv4 address, or the /64 prefix of an IPv6 address,
 * since one host may use all of it.
 */
export function sourceOf(remote: string): string {
  if (remote.startsWith(mappedPrefix)) return remote.slice(mappedPrefix.length);
  if (!remote.includes(":")) return remote;
  const [whole] = remote.split("%") as [string];
  const [left, right] = whole.split("::") as [string, string | undefined];
  const groups = left === "" ? [] : left.split(":");
  if (right !== undefined) {
    const tail = right === "" ? [] : right.split(":");
    while (groups.length + tail.length < 8) groups.push("0");
    groups.push(...tail);
  }
  return `${groups.slice(0, 4).join(":")}::/64`;
}
