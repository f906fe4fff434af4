import type { DnsRules } from "@revoada/fabric";
import { forwardsOf } from "./forward.ts";
import { hostsOf } from "./hosts.ts";
import { rewritesOf } from "./rewrite.ts";
import { CorefileError, type Directive, parseCorefile, placeOf } from "./syntax.ts";
import { type Ignore, zoneOf } from "./values.ts";

/** They are tried one by one for each query. */
const maxRewrites = 1_000;
/** What they ask for is always done, or concerns only CoreDNS' own process. */
const impliedDirectives = new Set(["errors", "loadbalance", "reload"]);

/** A remark on one key of the ConfigMap. */
export interface CustomDnsNote {
  readonly key: string;
  /** Such as `line 2: "10.0.0" is not an IP address`. */
  readonly text: string;
}

/** The content of a `coredns-custom` ConfigMap. */
export interface CustomDns {
  /** Those of the keys without an error. */
  readonly rules: DnsRules;
  /** The first of each key. */
  readonly errors: readonly CustomDnsNote[];
  /** What is valid for CoreDNS, and has no effect here. */
  readonly warnings: readonly CustomDnsNote[];
  /** Forwards that were meant to be encrypted. A write is refused for them, and a stored key keeps its other rules. */
  readonly refusals: readonly CustomDnsNote[];
}

interface Reading {
  readonly ignore: Ignore;
  /** The lines of the key that a path names; undefined if there is no such key. */
  readonly file: (path: string) => readonly Directive[] | undefined;
}

type Parts = readonly Partial<DnsRules>[];

function readDirective(directive: Directive, zones: readonly string[], { ignore, file }: Reading): Partial<DnsRules> {
  const [name = "", path] = directive.words;
  if (name === "rewrite") return { rewrites: rewritesOf(directive, zones, ignore) };
  if (name === "forward") return { forwards: forwardsOf(directive, zones, ignore) };
  if (name !== "hosts") {
    if (!impliedDirectives.has(name)) ignore(directive, `the directive ${name}`);
    return {};
  }
  const lines = path === undefined ? [] : file(path);
  if (lines === undefined) ignore(directive, `the file ${path}, which is no key of this ConfigMap,`);
  return { hosts: hostsOf(directive, lines ?? [], ignore) };
}

function readServer(server: Directive, reading: Reading): Parts {
  if (server.words[0] === "import") return [readDirective(server, [], reading)];
  if (server.block === undefined)
    throw new CorefileError(server, 'expected a zone and "{": only a key that ends in .override has bare directives');
  const zones = server.words.flatMap((word) => {
    const zone = zoneOf(word.replace(/^dns:\/\//, "").replace(/(:53)?,?$/, ""));
    if (zone === undefined) reading.ignore(server, `the zone ${word}`);
    return zone ?? [];
  });
  return zones.length === 0 ? [] : server.block.map((directive) => readDirective(directive, zones, reading));
}

function readKey(key: string, text: string, reading: Reading): Parts {
  const directives = parseCorefile(text);
  if (key.endsWith(".server")) return directives.flatMap((server) => readServer(server, reading));
  return directives.map((directive) => readDirective(directive, [""], reading));
}

function merged(parts: Parts): DnsRules {
  return {
    hosts: parts.flatMap(({ hosts = [] }) => hosts),
    rewrites: parts.flatMap(({ rewrites = [] }) => rewrites),
    forwards: parts.flatMap(({ forwards = [] }) => forwards),
  };
}

/** Reads the `data` of the ConfigMap: server blocks in keys that end in `.server`, and directives for all names in those that end in `.override`. */
export function readCustomDns(data: Readonly<Record<string, unknown>>): CustomDns {
  const accepted: DnsRules[] = [];
  const errors: CustomDnsNote[] = [];
  const warnings: CustomDnsNote[] = [];
  const refusals: CustomDnsNote[] = [];
  const keys = Object.keys(data).toSorted();
  const unread = new Set(keys);
  const textOf = (key: string): string => {
    unread.delete(key);
    const value = data[key];
    return typeof value === "string" ? value : "";
  };
  const file: Reading["file"] = (path) => {
    const key = path.slice(path.lastIndexOf("/") + 1);
    return keys.includes(key) ? parseCorefile(textOf(key)).map((entry) => ({ ...entry, file: key })) : undefined;
  };
  for (const key of keys.filter((one) => /\.(server|override)$/.test(one))) {
    const ignore: Ignore = (at, what, refusal) => {
      const text = `${placeOf(at)}: ${what} has no effect on this cluster`;
      if (refusal === undefined) warnings.push({ key, text });
      else refusals.push({ key, text: `${text}: ${refusal}` });
    };
    try {
      const rules = merged(readKey(key, textOf(key), { ignore, file }));
      const rewrites = [...accepted, rules].reduce((sum, one) => sum + one.rewrites.length, 0);
      if (rewrites > maxRewrites) errors.push({ key, text: `the ConfigMap has over ${maxRewrites} rewrites` });
      else accepted.push(rules);
    } catch (error) {
      if (!(error instanceof CorefileError)) throw error;
      errors.push({ key, text: error.message });
    }
  }
  for (const key of unread)
    warnings.push({ key, text: "has no effect on this cluster: its name ends in neither .server nor .override" });
  return { rules: merged(accepted), errors, warnings, refusals };
}
