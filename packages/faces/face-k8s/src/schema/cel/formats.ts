/** The CEL `format` and `semver` libraries. */
import { type Environment, Optional } from "@marcbachmann/cel-js";
import {
  checkDns1035Name,
  checkLabelName,
  checkLabelValue,
  checkQualifiedName,
  checkSubdomainName,
} from "../../api/names.ts";
import { hasFormat } from "../custom/formats.ts";

type Check = (text: string) => readonly string[];

const ofFormat =
  (format: string, fault: string): Check =>
  (text) =>
    hasFormat(text, format) ? [] : [fault];

const checks: Readonly<Record<string, Check>> = {
  dns1123Label: (text) => checkLabelName(text),
  dns1123Subdomain: (text) => checkSubdomainName(text),
  dns1035Label: (text) => checkDns1035Name(text),
  dns1123LabelPrefix: (text) => checkLabelName(text, true),
  dns1123SubdomainPrefix: (text) => checkSubdomainName(text, true),
  dns1035LabelPrefix: (text) => checkDns1035Name(text, true),
  qualifiedName: checkQualifiedName,
  labelValue: checkLabelValue,
  uri: (text) => (text.startsWith("/") || URL.canParse(text) ? [] : [`parse "${text}": invalid URI for request`]),
  uuid: ofFormat("uuid", "does not match the UUID format"),
  byte: ofFormat("byte", "invalid base64"),
  date: ofFormat("date", "invalid date"),
  datetime: ofFormat("datetime", "invalid datetime"),
};

class Format {
  readonly check: Check;

  constructor(check: Check) {
    this.check = check;
  }

  validate(text: string): Optional {
    const errors = this.check(text);
    return errors.length === 0 ? Optional.none() : Optional.of([...errors]);
  }
}

/** Holds the functions of formats: `format.named("uuid")`. */
class FormatFunctions {
  readonly name = "format";
}

function addNamedFormats(environment: Environment): void {
  environment
    .registerType("Format", { ctor: Format, fields: {} })
    .registerFunction("Format.validate(string): optional<list<string>>", (own: Format, text: string) =>
      own.validate(text),
    )
    .registerType("FormatFunctions", { ctor: FormatFunctions, fields: {} })
    .registerConstant("format", "FormatFunctions", new FormatFunctions())
    .registerFunction("FormatFunctions.named(string): optional<Format>", (_: unknown, name: string) => {
      const check = Object.hasOwn(checks, name) ? checks[name] : undefined;
      return check === undefined ? Optional.none() : Optional.of(new Format(check));
    });
  for (const [name, check] of Object.entries(checks))
    environment.registerFunction(`FormatFunctions.${name}(): Format`, () => new Format(check));
}

const versionPattern =
  /^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(?:-((?:0|[1-9]\d*|\d*[a-z-][\da-z-]*)(?:\.(?:0|[1-9]\d*|\d*[a-z-][\da-z-]*))*))?(?:\+[\da-z-]+(?:\.[\da-z-]+)*)?$/i;

/** Normalizes a version: `v1.02` becomes `1.2.0`. */
function normalVersion(text: string): string {
  const [, numbers = "", rest = ""] = /^v?([\d.]*)(.*)$/s.exec(text) ?? [];
  const parts = numbers.split(".").map((part) => part.replace(/^0+(?=\d)/, ""));
  return rest !== "" && parts.length < 3
    ? text
    : [...parts, "0", "0"].slice(0, Math.max(3, parts.length)).join(".") + rest;
}

/** A version such as `semver("1.2.3-rc.1")`. */
class Version {
  readonly numbers: readonly bigint[];
  readonly before: readonly string[];

  constructor(text: string, isLoose = false) {
    const found = versionPattern.exec(isLoose ? normalVersion(text) : text);
    if (found === null) throw new Error(`${JSON.stringify(text)} is no semantic version`);
    this.numbers = found.slice(1, 4).map(BigInt);
    this.before = found[4]?.split(".") ?? [];
  }

  compare(other: Version): bigint {
    for (const [index, number] of this.numbers.entries()) {
      const wanted = other.numbers[index] as bigint;
      if (number !== wanted) return number < wanted ? -1n : 1n;
    }
    if (this.before.length === 0 || other.before.length === 0)
      return BigInt(Math.sign(other.before.length - this.before.length));
    for (const [index, part] of this.before.entries()) {
      const order = comparePart(part, other.before[index]);
      if (order !== 0n) return order;
    }
    return this.before.length < other.before.length ? -1n : 0n;
  }
}

/** SemVer precedence: numeric identifiers sort first, and so do shorter lists. */
function comparePart(one: string, other: string | undefined): bigint {
  if (one === other) return 0n;
  if (other === undefined) return 1n;
  const [first, second] = [one, other].map((part) => (/^\d+$/.test(part) ? BigInt(part) : undefined));
  if (first !== undefined && second !== undefined) return first < second ? -1n : 1n;
  if (first === undefined && second === undefined) return one < other ? -1n : 1n;
  return first === undefined ? 1n : -1n;
}

function isVersion(text: string, isLoose?: boolean): boolean {
  return versionPattern.test(isLoose === true ? normalVersion(text) : text);
}

function addVersions(environment: Environment): void {
  environment
    .registerType("Semver", { ctor: Version, fields: {} })
    .registerFunction("semver(string): Semver", (text: string) => new Version(text))
    .registerFunction("semver(string, bool): Semver", (text: string, isLoose: boolean) => new Version(text, isLoose))
    .registerFunction("isSemver(string): bool", (text: string) => isVersion(text))
    .registerFunction("isSemver(string, bool): bool", isVersion)
    .registerOperator("Semver == Semver", (own: Version, other: Version) => own.compare(other) === 0n)
    .registerFunction("Semver.major(): int", (own: Version) => own.numbers[0])
    .registerFunction("Semver.minor(): int", (own: Version) => own.numbers[1])
    .registerFunction("Semver.patch(): int", (own: Version) => own.numbers[2])
    .registerFunction("Semver.compareTo(Semver): int", (own: Version, other: Version) => own.compare(other))
    .registerFunction("Semver.isLessThan(Semver): bool", (own: Version, other: Version) => own.compare(other) < 0n)
    .registerFunction("Semver.isGreaterThan(Semver): bool", (own: Version, other: Version) => own.compare(other) > 0n);
}

export function addFormats(environment: Environment): void {
  addNamedFormats(environment);
  addVersions(environment);
}
