/** The values of `login` and `allow`. */
import { isIP } from "node:net";
import { lanWord } from "@revoada/workload/internal/objects";

/** The hashes that Traefik checks: bcrypt, MD5 and SHA-1, as htpasswd writes them. */
const hash =
  /^(\$2[abxy]\$\d\d\$[./A-Za-z\d]{53}|\$(apr1|1)\$[^$:\s]{1,16}\$[./A-Za-z\d]{22}|\{SHA\}[+/A-Za-z\d]{27}=)$/;

export function listOf(text: string): readonly string[] {
  return text
    .split(",")
    .map((item) => item.trim())
    .filter(Boolean);
}

function isUser(text: string): boolean {
  const [, password = ""] = /^[^:\p{Cc}]+:(.+)$/u.exec(text) ?? [];
  return hash.test(password);
}

/** Why a list is not one of `USER:HASH`. It does not repeat the value, which may be a password. */
export function loginFault(text: string): string | undefined {
  const users = listOf(text);
  if (users.length > 0 && users.every(isUser)) return undefined;
  return "expected USER:HASH as htpasswd -nB prints it, with each $ doubled in a Compose file. Or pass --login SERVICE=USER, which asks for the password";
}

function isNetwork(text: string): boolean {
  const [, address = "", bits = "0"] = /^([^/%]+)(?:\/(0|[1-9]\d*))?$/.exec(text) ?? [];
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128);
}

export function networksFault(text: string): string | undefined {
  const networks = listOf(text);
  if (networks.length > 0 && networks.every((one) => one === lanWord || isNetwork(one))) return undefined;
  return `expected ${lanWord} or networks such as 100.64.0.0/10, got "${text}"`;
}
