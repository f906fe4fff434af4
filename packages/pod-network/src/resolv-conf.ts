import { existsSync, readFileSync } from "node:fs";
import { isIP } from "node:net";

/** The content of a `resolv.conf`. */
export interface ResolvConf {
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

function decode(bytes: Buffer): string {
  const encoding = { 0xff: "utf-16le", 0xfe: "utf-16be" }[bytes[0] ?? 0];
  return new TextDecoder(encoding).decode(bytes);
}

/** Reads the named file, or else the host's. With systemd-resolved that is its list of upstream servers, because pods cannot reach its stub. */
export function readResolvConf(path?: string): ResolvConf {
  const file = path ?? ["/run/systemd/resolve/resolv.conf", "/etc/resolv.conf"].find((one) => existsSync(one));
  const lines = (file === undefined ? "" : decode(readFileSync(file))).split(/[\r\n]/).map((line) =>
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
