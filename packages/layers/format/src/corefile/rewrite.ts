import type { DnsRewrite } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { RE2JS } from "re2js";
import { CorefileError, type Directive } from "./syntax.ts";
import { type Ignore, isInZone, isName, nameOf, normalized } from "./values.ts";

/** Every query runs the pattern, on the thread that also sends the node's heartbeats. */
const maxPatternLength = 512;
const maxProgramSize = 2_000;

/** Like CoreDNS, these see and return names with their final dot. */
type Replace = (name: string) => string | undefined;

const dotted = (name: string): string => `${normalized(name)}.`;

function compile(pattern: string, at: Directive): RE2JS {
  try {
    const regex = pattern.length > maxPatternLength ? undefined : RE2JS.compile(pattern);
    if (regex === undefined || regex.programSize() > maxProgramSize) throw new Error("the pattern is too large");
    return regex;
  } catch (error) {
    throw new CorefileError(at, messageOf(error));
  }
}

function byRegex(pattern: string, to: string, at: Directive): Replace {
  const regex = compile(pattern, at);
  const reference = /\{(\d+)\}/g;
  const missing = [...to.matchAll(reference)].find(([, group]) => Number(group) > regex.groupCount());
  if (missing !== undefined) throw new CorefileError(at, `the pattern has no group for ${missing[0]}`);
  if (!isName(normalized(to.replaceAll(reference, "x")))) throw new CorefileError(at, `"${to}" is not a domain name`);
  return (name) => {
    const matcher = regex.matcher(name);
    return matcher.find() ? to.replaceAll(reference, (_, group) => matcher.group(Number(group)) ?? "") : undefined;
  };
}

function replacerOf(match: string, given: string, replacement: string, at: Directive): Replace {
  if (match === "regex") return byRegex(given, replacement, at);
  // A part of a name may begin with a dot.
  for (const word of [given, replacement]) nameOf(match === "exact" ? word : word.replace(/^\./, ""), at);
  const from = dotted(given);
  const to = dotted(replacement);
  switch (match) {
    case "exact":
      return (name) => (name === from ? to : undefined);
    case "prefix":
      return (name) => (name.startsWith(from) ? to + name.slice(from.length) : undefined);
    case "suffix":
      return (name) => (name.endsWith(from) ? name.slice(0, -from.length) + to : undefined);
    case "substring":
      return (name) => (name.includes(from) ? name.replaceAll(from, to) : undefined);
    default:
      throw new CorefileError(at, `"${match}" is none of exact, prefix, suffix, substring and regex`);
  }
}

/** `rewrite [stop|continue] name [MATCH] FROM TO [answer …]`, on one line or in a block. */
export function rewritesOf(directive: Directive, zones: readonly string[], ignore: Ignore): readonly DnsRewrite[] {
  const all = [directive, ...(directive.block ?? [])].flatMap(({ words }) => words).slice(1);
  const continues = all[0] === "continue";
  const [field, ...rest] = continues || all[0] === "stop" ? all.slice(1) : all;
  if (field !== undefined && field !== "name") {
    ignore(directive, `rewrite ${field}`);
    return [];
  }
  const end = rest.includes("answer") ? rest.indexOf("answer") : rest.length;
  if (end !== 2 && end !== 3) throw new CorefileError(directive, "expected rewrite name [MATCH] FROM TO");
  // Answers always get the name of the question back, which is what `answer auto` and `answer name` are for.
  if (rest.slice(end).includes("value")) ignore(directive, "answer value");
  const [match = "", from = "", to = ""] = end === 2 ? ["exact", ...rest] : rest;
  const replace = replacerOf(match.toLowerCase(), from, to, directive);
  const apply = (name: string): string | undefined => {
    const result = zones.some((zone) => isInZone(name, zone)) ? replace(`${name}.`) : undefined;
    return result !== undefined && isName(normalized(result)) ? normalized(result) : undefined;
  };
  return [{ apply, continues }];
}
