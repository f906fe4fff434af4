import type { Variant } from "../bus/wire.ts";
import { busError } from "../core/errors.ts";
import { capabilitiesOfMask, capabilitySets } from "../unit-file/capabilities.ts";
import { isKnownKey } from "../unit-file/known-keys.ts";
import { inverseRelations, modes } from "../unit-file/settings.ts";
import { sectionOf, splitName } from "../unit-file/unit-name.ts";
import { signalName } from "../unit-file/values.ts";
import { quoteWord } from "../unit-file/words.ts";
import { commandFlags } from "./unit-properties.ts";

export type PropertyList = readonly (readonly [string, Variant])[];
type Line = readonly [key: string, value: string];

const literal = (text: string): string => text.replaceAll("%", "%%");
const amount = (value: unknown, suffix = ""): string => (value === Infinity ? "infinity" : `${Number(value)}${suffix}`);

export function unknownProperty(name: string): Error {
  return busError("PropertyReadOnly", `Cannot set property ${name}, or unknown property.`);
}

function commandLine([path, argv, flags]: [string, string[], boolean | string[]]): string {
  const names = typeof flags === "boolean" ? [flags && "ignore-failure"] : flags;
  const prefixes = Object.entries(commandFlags)
    .flatMap(([prefix, flag]) => (names.includes(flag) ? prefix : []))
    .join("");
  return prefixes + (argv[0] === path ? argv : [`@${path}`, ...argv]).map(quoteWord).join(" ");
}

function listLines(name: string, [type, value]: Variant): Line[] {
  switch (type) {
    case "as":
      return [[name, (value as string[]).map(Object.hasOwn(inverseRelations, name) ? literal : quoteWord).join(" ")]];
    case "ay":
      return [[name, Buffer.from(value as number[]).toString("base64")]];
    case "a(sasb)":
    case "a(sasas)":
      return (value as Parameters<typeof commandLine>[0][]).map((command) => [
        name.replace(/Ex$/, ""),
        commandLine(command),
      ]);
    case "a(sb)":
      return (value as [string, boolean][]).map(([path, isOptional]) => [
        name.replace(/s$/, ""),
        (isOptional ? "-" : "") + literal(path),
      ]);
    case "a(st)":
      return (value as [string, number][]).map(([key, span]) => [key.replace("USec", "Sec"), amount(span, "us")]);
    case "a(ss)":
      return (value as [string, string][]).map(([key, text]) => [name === "Listen" ? name + key : key, literal(text)]);
    case "a(sbbs)":
      return (value as [string, boolean, boolean, string][]).map(([key, isTrigger, isNegated, text]) => [
        key,
        (isTrigger ? "|" : "") + (isNegated ? "!" : "") + literal(text),
      ]);
    case "(aiai)": {
      const [statuses, signals] = value as [number[], number[]];
      return [[name, [...statuses, ...signals.map(signalName)].join(" ")]];
    }
    default:
      throw unknownProperty(name);
  }
}

function linesOf(name: string, variant: Variant, all: ReadonlyMap<string, Variant>): Line[] {
  const [type, value] = variant;
  if (type.length > 1) return listLines(name, variant);
  const [, stream, mode = "file"] = /^(Standard\w+)File(?:To(Append|Truncate))?$/.exec(name) ?? [];
  if (stream !== undefined) return [[stream, `${mode.toLowerCase()}:${literal(String(value))}`]];
  if (name === "AddRef" || /^Limit\w+Soft$/.test(name)) return [];
  if (name.startsWith("Limit")) return [[name, `${amount(all.get(`${name}Soft`)?.[1] ?? value)}:${amount(value)}`]];
  if (name === "CPUQuotaPerSecUSec") return [["CPUQuota", value === Infinity ? "" : `${Number(value) / 10_000}%`]];
  if (name.endsWith("Sec")) return [[name.replace("USec", "Sec"), amount(value, "us")]];
  if (Object.hasOwn(capabilitySets, name)) return [[name, capabilitiesOfMask(value as number | bigint)]];
  if (Object.hasOwn(modes, name)) return [[name, Number(value).toString(8)]];
  if (typeof value === "boolean") return [[name, value ? "yes" : "no"]];
  return [[name, typeof value === "string" ? literal(value) : amount(value)]];
}

/** Writes the properties of `StartTransientUnit` or `SetUnitProperties` as a unit file. */
export function renderProperties(unit: string, properties: PropertyList): string {
  const sections = new Map<string, string[]>([
    ["Unit", []],
    [sectionOf(splitName(unit).type), []],
  ]);
  for (const [name, variant] of properties) {
    for (const [key, value] of linesOf(name, variant, new Map(properties))) {
      const lines = [...sections].find(([section]) => isKnownKey(section, key))?.[1];
      if (lines === undefined) throw unknownProperty(name);
      // A final backslash would continue the line.
      lines.push(`${key}=${value.replace(/[\r\n]/g, " ").replace(/\\$/, "\\ ")}\n`);
    }
  }
  return (
    [...sections]
      .flatMap(([section, lines]) => (lines.length === 0 ? [] : `[${section}]\n${lines.join("")}`))
      .join("\n") || "[Unit]\n"
  );
}
