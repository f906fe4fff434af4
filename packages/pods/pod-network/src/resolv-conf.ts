import { existsSync, readFileSync } from "node:fs";
import { isIP } from "node:net";
import { decodeLossyText } from "@revoada/utils/text";

/** The content of a `resolv.conf`. */
export interface ResolvConf {
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

/** The host's files: systemd-resolved's list of upstream servers, and the one that programs read. */
const hostFiles = ["/run/systemd/resolve/resolv.conf", "/etc/resolv.conf"] as const;

/** Reads the named file, or else the host's. With systemd-resolved that is its list of upstream servers, if it has any, because pods cannot reach its stub. */
export function readResolvConf(path?: string, files: readonly string[] = hostFiles): ResolvConf {
  if (path !== undefined) return parse(decodeLossyText(readFileSync(path)));
  const found = readExisting(files);
  return found.find(({ servers }) => servers.length > 0) ?? found[0] ?? parse("");
}

/**
 * The servers to which the node's DNS server, at the address `own`, forwards. It runs on the host and so can use a stub resolver, which knows
 * the domains of VPNs. A stub that asks this server in turn is passed over.
 */
export function readUpstreams(
  own: string | undefined,
  path?: string,
  files: readonly string[] = hostFiles,
): readonly string[] {
  const { servers } = readResolvConf(path, files);
  if (path !== undefined || servers.includes(own ?? "")) return servers;
  return readResolvConf(undefined, files.toReversed()).servers;
}

function readExisting(files: readonly string[]): readonly ResolvConf[] {
  return files.filter((file) => existsSync(file)).map((file) => parse(decodeLossyText(readFileSync(file))));
}

function parse(text: string): ResolvConf {
  const lines = text.split(/[\r\n]/).map((line) =>
    line
      .replace(/[#;].*/, "")
      .trim()
      .split(/\s+/),
  );
  const valuesOf = (...keywords: readonly string[]): string[][] =>
    lines.filter(([keyword = ""]) => keywords.includes(keyword)).map((words) => words.slice(1));
  return {
    servers: valuesOf("nameserver")
      .flat()
      .filter((server) => isIP(server) !== 0),
    searches: (valuesOf("search", "domain").at(-1) ?? []).filter((domain) => domain !== "."),
    options: valuesOf("options").flat(),
  };
}
