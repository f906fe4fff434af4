import type { DnsHost } from "@revoada/fabric";
import { CorefileError, type Directive } from "./syntax.ts";
import { addressOf, type Ignore, nameOf } from "./values.ts";

const maxTtlSeconds = 65_535;
/** Names that `hosts` lacks always fall through, and a change always applies. */
const impliedOptions = new Set(["fallthrough", "reload"]);

function ttlOf(option: Directive): number {
  const [, seconds = ""] = option.words;
  if (/^[1-9]\d*$/.test(seconds) && Number(seconds) <= maxTtlSeconds) return Number(seconds);
  throw new CorefileError(option, `ttl needs a number of seconds from 1 to ${maxTtlSeconds}`);
}

/** `hosts [FILE [ZONES…]] { ADDRESS NAME… }`. `fileLines` are those of FILE. */
export function hostsOf(
  { block = [] }: Directive,
  fileLines: readonly Directive[],
  ignore: Ignore,
): readonly DnsHost[] {
  const ttl = block.findLast(({ words }) => words[0] === "ttl");
  const ttlSeconds = ttl && ttlOf(ttl);
  const hasReverse = block.every(({ words }) => words[0] !== "no_reverse");
  return [...fileLines, ...block].flatMap((entry) => {
    const [first = "", ...names] = entry.words;
    if (first === "ttl" || first === "no_reverse" || impliedOptions.has(first)) return [];
    // The hosts file of macOS has `fe80::1%lo0`. CoreDNS drops the interface too.
    const address = addressOf(first.replace(/%.+$/, ""));
    if (address === undefined) throw new CorefileError(entry, `"${first}" is not an IP address`);
    if (names.length === 0) throw new CorefileError(entry, `${first} has no name`);
    return names.flatMap((name) => {
      if (!name.startsWith("*.")) return { name: nameOf(name, entry), address, ttlSeconds, hasReverse };
      ignore(entry, `the wildcard ${name}, for which a rewrite can stand in,`);
      return [];
    });
  });
}
