/** Parsers of setting values. Each takes a string from a flag or variable, or any value from a file, and throws {@link UnfitSetting}. */
import { isIPv4 } from "node:net";
import { parseDnsQuestion } from "@revoada/discovery/internal";
import { type AutopilotStrategy, isFabricError, prescribedStrategies } from "@revoada/fabric";
import { autopilotNumbers, autopilotSwitches, parseAutopilot } from "@revoada/fabric/internal";
import { defaultPort } from "@revoada/host/internal/client";
import { hint, ipv4Number, isVisitable } from "@revoada/utils";
import { UnfitSetting } from "./unfit-setting.ts";

export function text(expected: string, fits: (value: string) => boolean): (value: unknown) => string {
  return (value) => {
    if (typeof value === "string" && fits(value)) return value;
    throw new UnfitSetting(expected, value);
  };
}

const hostAndPort = /^(?:\[[0-9a-fA-F:.]+(?:%[\w.-]+)?\]|[\w.-]+):(\d{1,5})$/;

function isAddress(value: string): boolean {
  const port = hostAndPort.exec(value)?.[1];
  return port !== undefined && value.length <= 255 && Number(port) <= 65_535;
}

/** `host:port`. An IPv6 host needs brackets, because `::1:7400` is ambiguous. */
export function address(value: unknown): string {
  if (typeof value === "string" && isAddress(value)) return value;
  if (typeof value === "string" && hostAndPort.test(value) && value.length <= 255)
    throw new UnfitSetting("a port from 0 to 65535", value);
  const isBare = typeof value === "string" && !value.includes("[") && value.split(":").length > 2;
  throw new UnfitSetting(isBare ? "[host]:port for an IPv6 address" : "host:port", value);
}

/** YAML reads a bare `off` as false. */
export function parseMetricsListen(value: unknown): string {
  if (value === false || value === "off") return "off";
  if (typeof value === "string" && (value === "auto" || isAddress(value))) return value;
  throw new UnfitSetting("auto, off or host:port", value);
}

export const parsePublicAddress: (value: unknown) => string = text(
  "none, or an IPv4 address without a port that is not loopback, link-local or multicast",
  (value) => value === "none" || isVisitable(value),
);

export const somePath: (value: unknown) => string = text(
  "a path",
  (value) => value.length > 0 && value.length <= 4096 && !value.includes("\0"),
);
export const name: (value: unknown) => string = text("a name", (value) => value.length > 0 && value.length <= 214);

export function parseSwitch(value: unknown): boolean {
  if (value === true || value === "true" || value === "1") return true;
  if (value === false || value === "false" || value === "0") return false;
  throw new UnfitSetting("true or false", value);
}

/** A whole number within a range. */
export function integer(min: number, max: number): (value: unknown) => number {
  return (value) => {
    const number = typeof value === "string" && /^\d+$/.test(value) ? Number(value) : value;
    if (typeof number === "number" && Number.isInteger(number) && number >= min && number <= max) return number;
    throw new UnfitSetting(`a whole number from ${min} to ${max}`, value);
  };
}

/** YAML 1.1 reads a bare `on` or `off` as a boolean. */
function asWord(value: unknown): unknown {
  return value === true ? "on" : value === false ? "off" : value;
}

/** One of a fixed set of words. */
export function oneOf<Word extends string>(words: readonly Word[]): (value: unknown) => Word {
  return (value) => {
    const word = words.find((known) => known === asWord(value));
    if (word === undefined) throw new UnfitSetting(`one of ${words.join(", ")}`, value);
    return word;
  };
}

/** Bytes, with an optional decimal (`500M`) or binary (`20Gi`, `20GiB`) unit. At least 1 MiB. */
export function parseSize(value: unknown): number {
  const given = typeof value === "string" || typeof value === "number" ? String(value) : "";
  const [, digits, unit = " ", binary] = /^(\d+(?:\.\d+)?) ?(?:([KMGT])(i)?)?B?$/i.exec(given) ?? [];
  const bytes = Math.floor(
    Number(digits) * (binary === undefined ? 1000 : 1024) ** " KMGT".indexOf(unit.toUpperCase()),
  );
  if (Number.isSafeInteger(bytes) && bytes >= 2 ** 20) return bytes;
  throw new UnfitSetting("a size of at least 1Mi, such as 500M or 20Gi", value);
}

/** With less, a face would be restarted while it loads. */
export function parseFaceMemory(value: unknown): number {
  const bytes = parseSize(value);
  if (bytes >= 128 * 2 ** 20) return bytes;
  throw new UnfitSetting("a size of at least 128Mi", value);
}

/** `auto`, `off` or the path of a CRI socket. */
export function parseContainers(value: unknown): string {
  const fits = (word: string): boolean => /^(auto|off|\/.+)$/.test(word);
  return text("auto, off or the absolute path of a CRI socket", fits)(asWord(value));
}

export function parseContainerLogs(value: unknown): string {
  return text("private or an absolute path", (word) => /^(private$|\/)/.test(word))(value);
}

/** An IPv4 network that has room for at least two node ranges of /24. */
export function parsePodRange(value: unknown): string {
  return text("an IPv4 network from /8 to /23, such as 10.244.0.0/16", (range) => {
    const [, host = "", bits] = /^(.*)\/([89]|1\d|2[0-3])$/.exec(range) ?? [];
    const first = ipv4Number(host);
    return isIPv4(host) && first % 2 ** (32 - Number(bits)) === 0;
  })(value);
}

/** A registry host, optionally followed by `=` and the URL to pull from. */
export function requireMirror(value: string): void {
  if (!/^[a-z0-9.-]+(:\d+)?(=https?:\/\/[^\s@?#]+)?$/.test(value)) throw new UnfitSetting("HOST or HOST=URL", value);
}

/** Whether a strategy setting is a path rather than a name. */
export function looksLikeFile(strategy: string): boolean {
  return /[/\\]|\.(ya?ml|json)$/i.test(strategy);
}

/** A name or a path, or, in files, the strategy itself. */
export function parseStrategySetting(value: unknown): string | Readonly<Record<string, unknown>> {
  if (typeof value === "string") {
    const known = Object.keys(prescribedStrategies);
    if (known.includes(value) || looksLikeFile(name(value))) return value;
    throw new UnfitSetting(`one of ${known.join(", ")}, or a file${hint(value, known)}`, value);
  }
  if (typeof value === "object" && value !== null && !Array.isArray(value))
    return value as Readonly<Record<string, unknown>>;
  throw new UnfitSetting("a name, a path or a strategy", value);
}

const autopilotNames = [...Object.keys(autopilotNumbers), ...autopilotSwitches];

/** The autopilot itself in files; in flags and variables a text such as `minQuorum=3,upgradeMigration=false`. */
export function parseAutopilotSetting(value: unknown): AutopilotStrategy {
  const fields = typeof value === "string" ? fieldsOf(value) : value;
  try {
    return parseAutopilot(fields, "autopilot");
  } catch (error) {
    if (!isFabricError(error, "FABRIC_INVALID_VALUE")) throw error;
    throw new UnfitSetting(`numbers and switches of ${autopilotNames.join(", ")}`, value);
  }
}

function fieldsOf(fields: string): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    fields.split(",").map((part) => {
      const [field = "", given = ""] = part.split("=", 2).map((each) => each.trim());
      if (given === "true" || given === "false") return [field, given === "true"];
      return [field, /^\d{1,10}$/.test(given) ? Number(given) : given];
    }),
  );
}

/** The maximum length of a list setting. */
const maxListed = 64;

/** A list in a file, several flags, or one text with commas in it. */
export function list(expected: string, check: (value: string) => void): (value: unknown) => readonly string[] {
  return (value) => {
    const given: readonly unknown[] = Array.isArray(value) ? value : [value];
    const texts = given.flatMap((each) => (typeof each === "string" ? each.split(",") : [undefined]));
    const trimmed = texts.map((each) => each?.trim());
    if (trimmed.length > maxListed) throw new UnfitSetting(`at most ${maxListed} of ${expected}`, value);
    for (const each of trimmed) {
      if (each === undefined) throw new UnfitSetting(expected, value);
      try {
        check(each);
      } catch (error) {
        if (isFabricError(error)) throw new UnfitSetting(expected, each);
        throw error;
      }
    }
    return trimmed as readonly string[];
  };
}

const multiaddr =
  /^\/(?:ip4\/(?:\d{1,3}\.){3}\d{1,3}|ip6\/[0-9a-fA-F:.]+|dns[46]?\/[\w.-]+)\/tcp\/(\d{1,5})(?:\/p2p\/[1-9A-HJ-NP-Za-km-z]{32,128})?$/;

export function requirePeer(value: string): void {
  const port = multiaddr.exec(value)?.[1];
  const fits = port === undefined ? isAddress(value) : Number(port) <= 65_535 && value.length <= 400;
  if (!fits) throw new UnfitSetting("host:port or a multiaddr such as /ip4/10.0.0.1/tcp/7401", value);
}

/** `mdns`, or `dns:` followed by a query. */
export function requireSource(value: string): void {
  if (value === "mdns") return;
  if (!value.startsWith("dns:")) throw new UnfitSetting("mdns, dns:name:port or dns:_service._tcp.name", value);
  parseDnsQuestion(value.slice("dns:".length), defaultPort);
}

/** Ids or ranges of ids, normalized to `FROM-TO`. Root cannot be named. */
export function idRanges(value: unknown): readonly string[] {
  return String(value)
    .split(",")
    .map((item) => {
      const [, from, to = from] = /^([1-9]\d{0,8})(?:-(\d{1,9}))?$/.exec(item.trim()) ?? [];
      if (Number(from) <= Number(to)) return `${from}-${to}`;
      throw new UnfitSetting("an id from 1 on, or a range such as 100-999", item);
    });
}
