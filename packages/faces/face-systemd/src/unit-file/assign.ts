import { parseCalendar } from "./calendar.ts";
import { assignCapabilities, capabilitySets } from "./capabilities.ts";
import { parseCommands } from "./command.ts";
import {
  choices,
  commandKeys,
  directories,
  flags,
  integers,
  inverseRelations,
  lists,
  modes,
  quotas,
  type Settings,
  signals,
  spans,
  statusKeys,
  texts,
  timeouts,
} from "./settings.ts";
import { isUnitName } from "./unit-name.ts";
import {
  isAssignment,
  parseAbsolutePath,
  parseBoolean,
  parseExitStatus,
  parseInteger,
  parseMode,
  parseSignal,
  parseSize,
  parseSpanMs,
} from "./values.ts";
import { rawWords, SettingError, unescapeText, unquote } from "./words.ts";

/** The next time of an event that never occurs is searched for over two centuries. */
const maxCalendars = 128;

type Resolve = (text: string) => string;

function isKeyOf<Table extends object>(table: Table, key: string): key is keyof Table & string {
  return Object.hasOwn(table, key);
}

function isOneOf<Value extends string>(values: readonly Value[], text: string): text is Value {
  return (values as readonly string[]).includes(text);
}

function checked(text: string, isValid: boolean, expected: string): string {
  if (!isValid) throw new SettingError(`expected ${expected}`);
  return text;
}

/** Visits every word, so that one bad word does not drop the others, then throws the first error. */
function forEachWord(value: string, visit: (word: string) => void): void {
  let first: SettingError | undefined;
  for (const word of rawWords(value)) {
    try {
      visit(word);
    } catch (error) {
      if (!(error instanceof SettingError)) throw error;
      first ??= error;
    }
  }
  if (first !== undefined) throw first;
}

function parseText(key: keyof typeof texts, text: string, resolve: Resolve): string {
  switch (key) {
    case "WorkingDirectory":
      if (/^-?(\/|~$)/.test(text)) return text;
      throw new SettingError("expected an absolute path or ~", !text.startsWith("-"));
    case "PIDFile":
      return parseAbsolutePath(
        text.startsWith("/") ? text.replace(/^\/var\/run\//, "/run/") : `${resolve("%t")}/${text}`,
      );
    case "Unit":
      return checked(text, isUnitName(text), "a unit name");
    case "StandardInput":
      return checked(
        text,
        /^(null|data|socket|tty(-force|-fail)?|file:\/.*)$/.test(text),
        "null, data, socket or file:PATH",
      );
    case "StandardOutput":
    case "StandardError": {
      const pattern = /^(inherit|null|tty|socket|(journal|kmsg|syslog)(\+console)?|(file|append|truncate):\/.*)$/;
      return checked(text.replace(/^syslog/, "journal"), pattern.test(text), "journal, null, socket or file:PATH");
    }
    default:
      return text;
  }
}

function parseQuota(key: (typeof quotas)[number], value: string): number {
  if (value === "") return Infinity;
  if (key === "CPUWeight") return value === "idle" ? 1 : parseInteger(value, 1, 10_000);
  const isPercent = /^\d{1,6}(\.\d+)?%$/.test(value);
  const quota = key === "CPUQuota" ? Number.parseFloat(checked(value, isPercent, "a percentage")) : parseSize(value);
  if (quota === 0) throw new SettingError("expected more than 0");
  return quota;
}

function parseChoice(key: keyof typeof choices, value: string): string {
  if (isOneOf(choices[key], value)) return value;
  if (key === "RuntimeDirectoryPreserve" || key.startsWith("Protect")) return parseBoolean(value) ? "yes" : "no";
  if (key === "BindIPv6Only") return parseBoolean(value) ? "ipv6-only" : "both";
  if (key === "KillMode" && value === "") return choices[key][0];
  throw new SettingError(`expected one of ${choices[key].join(", ")}`);
}

function assignScalar(settings: Settings, key: string, value: string, resolve: Resolve): boolean {
  if (isKeyOf(flags, key)) settings[key] = parseBoolean(value);
  else if (isKeyOf(spans, key)) settings[key] = parseSpanMs(value);
  else if (isKeyOf(timeouts, key)) settings[key] = parseSpanMs(value) || Infinity;
  else if (isKeyOf(integers, key))
    settings[key] = value === "" ? integers[key][0] : parseInteger(value, integers[key][1], integers[key][2]);
  else if (isKeyOf(modes, key)) settings[key] = parseMode(value);
  else if (isKeyOf(signals, key)) settings[key] = parseSignal(value);
  else if (isKeyOf(choices, key)) Object.assign(settings, { [key]: parseChoice(key, value) });
  else if (isKeyOf(texts, key)) settings[key] = value === "" ? texts[key] : parseText(key, resolve(value), resolve);
  else if (isOneOf(quotas, key)) settings[key] = parseQuota(key, value);
  else if (isKeyOf(capabilitySets, key)) assignCapabilities(settings, key, value);
  else return false;
  return true;
}

function parseListItem(key: string, word: string, resolve: Resolve): string {
  // A backslash is part of a unit name.
  if (/^(Sockets|WantedBy|RequiredBy|Alias|Also)$/.test(key) || isKeyOf(inverseRelations, key))
    return checked(resolve(word), isUnitName(resolve(word)), "unit names");
  const text = resolve(unquote(word));
  if (key === "Environment") return checked(text, isAssignment(text), "NAME=value");
  if (key === "Documentation") return checked(text, /^(https?:\/\/|file:\/|info:|man:)./.test(text), "URLs");
  if (key.endsWith("Paths")) return text.replace(/(?<=^-?\+?)(?![-+]).*/s, (path) => parseAbsolutePath(path));
  if (!isKeyOf(directories, key)) return text;
  const path = parseAbsolutePath(`/${text}`).slice(1);
  return checked(path, path !== "" && !text.startsWith("/"), "relative paths");
}

/** An empty value resets a list. Dependencies cannot be reset. */
function assignList(settings: Settings, key: string, value: string, resolve: Resolve): boolean {
  if (isKeyOf(inverseRelations, key)) {
    forEachWord(value, (word) =>
      settings.dependencies.push({ relation: key, name: parseListItem(key, word, resolve) }),
    );
  } else if (isOneOf(lists, key) || isKeyOf(directories, key)) {
    if (value === "") settings[key] = [];
    forEachWord(value, (word) => settings[key].push(parseListItem(key, word, resolve)));
  } else if (isOneOf(statusKeys, key)) {
    if (value === "") settings[key] = [];
    forEachWord(value, (word) => settings[key].push(parseExitStatus(word)));
  } else if (isOneOf(commandKeys, key)) {
    if (value === "") settings[key] = [];
    for (const command of parseCommands(value, resolve)) settings[key].push(command);
  } else return false;
  return true;
}

function assignCondition(settings: Settings, key: string, text: string): void {
  const isAssert = key.startsWith("Assert");
  if (text === "") {
    settings.conditions = settings.conditions.filter((condition) => condition.isAssert !== isAssert);
    return;
  }
  const test = key.replace(/^(Assert|Condition)/, "");
  const [, trigger, negation, rest = ""] = /^(\|)?\s*(!)?\s*(.*)$/s.exec(text) ?? [];
  const argument = /^(Path|File|Directory)/.test(test) ? parseAbsolutePath(rest) : rest;
  settings.conditions.push({
    isAssert,
    test,
    argument,
    isNegated: negation !== undefined,
    isTrigger: trigger !== undefined,
  });
}

function assignLimit(settings: Settings, key: string, text: string): void {
  const parse = (part: string): number => {
    if (key === "LimitCPU") return Math.ceil(parseSpanMs(part) / 1000);
    if (key === "LimitRTTIME" && /\D/.test(part)) return parseSpanMs(part) * 1000;
    return key === "LimitNICE" && /^[+-]/.test(part) ? 20 - parseInteger(part, -20, 19) : parseSize(part);
  };
  const [soft = 0, hard = soft] = text.split(":").map(parse);
  if (soft > hard) throw new SettingError("the soft limit is above the hard limit");
  settings.limits[key.slice("Limit".length)] = { soft, hard };
}

function assignSchedule(settings: Settings, key: string, text: string): void {
  if (text === "") Object.assign(settings, { calendars: [], intervals: [] });
  else if (key !== "OnCalendar") settings.intervals.push({ key, spanMs: parseSpanMs(text) });
  else if (settings.calendars.length < maxCalendars) settings.calendars.push(parseCalendar(text));
  else throw new SettingError(`a timer can have at most ${maxCalendars} calendar events`, true);
}

function parseSocketAddress(text: string): string {
  if (/^[/@]/.test(text))
    return checked(text.replace(/^\/var\/run\//, "/run/"), text.length < 108, "at most 107 characters");
  const [, host = "[::]", port] = /^(?:(\d+(?:\.\d+){3}|\[[\da-fA-F:.]+\]):)?(\d+)$/.exec(text) ?? [];
  if (port === undefined) throw new SettingError("expected a path, a port or ADDRESS:PORT");
  return `${host}:${parseInteger(port, 1, 65_535)}`;
}

function assignWatch(settings: Settings, key: string, text: string): void {
  const parse = key.startsWith("Listen") && key !== "ListenFIFO" ? parseSocketAddress : parseAbsolutePath;
  if (text === "") settings.watches = [];
  else settings.watches.push({ kind: key.replace("Listen", ""), address: parse(text) });
}

function assignEnvironmentFile(settings: Settings, _key: string, text: string): void {
  if (text === "") settings.environmentFiles = [];
  else settings.environmentFiles.push(checked(text, /^-?\//.test(text), "an absolute path"));
}

function decodeBase64(text: string): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(Uint8Array.fromBase64(text));
  } catch {
    throw new SettingError("expected UTF-8 text in base64");
  }
}

function assignInput(settings: Settings, key: string, text: string): void {
  if (text === "") settings.inputText = "";
  else if (key === "StandardInputText") settings.inputText += `${unescapeText(text)}\n`;
  else settings.inputText += decodeBase64(text);
}

const families: readonly (readonly [RegExp, (settings: Settings, key: string, text: string) => void])[] = [
  [/^(Condition|Assert)(?!PathIsEncrypted|Firmware|Credential|Security|ControlGroup|\w+Pressure)/, assignCondition],
  [/^Limit/, assignLimit],
  [/^On(Calendar|\w+Sec)$/, assignSchedule],
  [/^(Listen(Stream|Datagram|SequentialPacket|FIFO)|Path\w+|DirectoryNotEmpty)$/, assignWatch],
  [/^EnvironmentFile$/, assignEnvironmentFile],
  [/^StandardInput(Text|Data)$/, assignInput],
];

/** Applies one assignment of a known key. Returns false for a setting that is not implemented. Throws `SettingError`. */
export function assign(settings: Settings, key: string, value: string, resolve: Resolve): boolean {
  if (assignScalar(settings, key, value, resolve) || assignList(settings, key, value, resolve)) return true;
  const family = families.find(([pattern]) => pattern.test(key));
  family?.[1](settings, key, resolve(value));
  return family !== undefined;
}
