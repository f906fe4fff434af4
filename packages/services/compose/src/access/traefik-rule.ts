/** Tells from a rule of Traefik's which hosts it serves whole: on every path, to every visitor. */
import { isWellKnown, takesSomePaths } from "./path-guards.ts";

/** What a rule matches. */
export interface RuleReach {
  /** In lower case. A pattern begins with `~`, and a rule without a host has `*`. */
  readonly hosts: readonly string[];
  readonly wholeHosts: readonly string[];
  /** Those that are whole for clients with certain addresses. */
  readonly hostsByAddress: readonly string[];
  /** True if it takes no path but `/` and those in `/.well-known`. */
  readonly isOfRoot: boolean;
}

interface Token {
  /** An operator, a bracket, or a matcher's name in lower case. */
  readonly name: string;
  readonly values: readonly string[];
}

const quoted = /`[^`]*`|"(?:[^"\\]|\\.)*"/g;
const token = new RegExp(String.raw`\s*(?:(&&|\|\||[!()])|(\w+)\(((?:${quoted.source}|[\s,])*)\))\s*`, "gy");

/** Undefined if the rule has anything else. */
function tokensOf(rule: string): readonly Token[] | undefined {
  const matches = [...rule.matchAll(token)];
  if (matches.map(([text]) => text).join("") !== rule) return undefined;
  return matches.map(([, operator, matcher = "", list = ""]) => {
    const values = (list.match(quoted) ?? []).map((text) => text.slice(1, -1).toLowerCase());
    return { name: operator ?? matcher.toLowerCase(), values };
  });
}

function hostsIn({ name, values }: Token): readonly string[] {
  if (name === "hostregexp") return values.map((pattern) => `~${pattern}`);
  return name === "host" || name === "hostheader" ? values : [];
}

/** Kleene's logic, in which a matcher that depends on the request has the value one half. */
function evaluate(tokens: readonly Token[], valueOf: (matcher: Token) => number): number {
  const rest = [...tokens];
  const takes = (name: string): boolean => rest[0]?.name === name && rest.shift() !== undefined;
  const operand = (): number => {
    if (takes("!")) return 1 - operand();
    if (takes("(")) {
      const inner = any();
      return takes(")") ? inner : Number.NaN;
    }
    const matcher = rest.shift();
    return matcher === undefined ? Number.NaN : valueOf(matcher);
  };
  const all = (): number => Math.min(operand(), takes("&&") ? all() : 1);
  const any = (): number => Math.max(all(), takes("||") ? any() : 0);
  const value = any();
  return rest.length === 0 ? value : Number.NaN;
}

function takesOnlyRoot({ name, values }: Token): boolean {
  if (name === "pathregexp") return !values.some(takesSomePaths);
  if (name === "pathprefix") return values.every(isWellKnown);
  return name === "path" && values.every((path) => path === "/" || isWellKnown(path));
}

/** A router without a rule gets Traefik's default, which matches one host. */
export function reachOf(rule: string | undefined): RuleReach {
  if (rule === undefined) return { hosts: ["*"], wholeHosts: ["*"], hostsByAddress: [], isOfRoot: false };
  const tokens = tokensOf(rule) ?? [];
  const named = [...new Set(tokens.flatMap(hostsIn))];
  const hosts = named.length > 0 ? named : ["*"];
  const isWhole = (host: string, ofAddress: number): boolean =>
    evaluate(tokens, (matcher) => {
      if (hostsIn(matcher).length > 0) return Number(hostsIn(matcher).includes(host));
      if (matcher.name === "clientip") return ofAddress;
      return matcher.name === "pathprefix" && matcher.values.includes("/") ? 1 : 0.5;
    }) === 1;
  return {
    hosts,
    wholeHosts: hosts.filter((host) => isWhole(host, 0.5)),
    hostsByAddress: hosts.filter((host) => !isWhole(host, 0.5) && isWhole(host, 1)),
    isOfRoot: evaluate(tokens, (matcher) => (takesOnlyRoot(matcher) ? 0 : 0.5)) === 0,
  };
}
