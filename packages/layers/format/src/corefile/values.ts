import { parseAddress } from "@revoada/utils";
import { CorefileError, type Directive } from "./syntax.ts";

/** Reports something that CoreDNS knows, and that has no effect here. `refusal` says why it must not be written anew. */
export type Ignore = (at: Directive, what: string, refusal?: string) => void;

const namePattern = /^(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})*$/;
const ipv4Pattern = /^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.(?!$)|$)){4}$/;

export function normalized(name: string): string {
  return name.toLowerCase().replace(/\.$/, "");
}

export function isName(name: string): boolean {
  return namePattern.test(name);
}

export function nameOf(word: string, at: Directive): string {
  if (!isName(normalized(word))) throw new CorefileError(at, `"${word}" is not a domain name`);
  return normalized(word);
}

/** Empty for the root. A network of whole bytes stands for its reverse zone. Undefined for anything else. */
export function zoneOf(word: string): string | undefined {
  const [, network = "", bits] = /^([\d.]+)\/(8|16|24|32)$/.exec(word) ?? [];
  const bytes = network.split(".").slice(0, Number(bits) / 8);
  if (ipv4Pattern.test(network)) return `${bytes.toReversed().join(".")}.in-addr.arpa`;
  return word === "." || isName(normalized(word)) ? normalized(word) : undefined;
}

export function isInZone(name: string, zone: string): boolean {
  return zone === "" || `.${name}`.endsWith(`.${zone}`);
}

/** An IPv4 address, or an IPv6 address in its short form. Undefined for anything else. */
export function addressOf(word: string): string | undefined {
  if (ipv4Pattern.test(word)) return word;
  return /^[\da-f:.]+$/i.test(word) ? URL.parse(`http://[${word}]`)?.hostname.slice(1, -1) : undefined;
}

export function serverOf(word: string, at: Directive): { readonly host: string; readonly port: number } {
  const plain = word.replace(/^dns:\/\//, "");
  const { host, port } = parseAddress(plain) ?? { host: plain, port: 53 };
  const address = addressOf(host);
  if (address === undefined || port === 0)
    throw new CorefileError(at, `"${word}" is not an IP address with an optional port`);
  return { host: address, port };
}
