import { dayMs } from "@revoada/utils";
import { SettingError } from "./words.ts";

export function parseBoolean(text: string): boolean {
  if (/^(1|y|yes|t|true|on)$/i.test(text)) return true;
  if (/^(0|n|no|f|false|off)$/i.test(text)) return false;
  throw new SettingError("expected yes or no");
}

export function parseInteger(text: string, min: number, max: number): number {
  const value = /^[+-]?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (value >= min && value <= max) return value;
  throw new SettingError(`expected a number from ${min} to ${max}`);
}

export function parseMode(text: string): number {
  if (!/^0*[0-7]{1,4}$/.test(text)) throw new SettingError("expected an octal file mode");
  return Number.parseInt(text, 8);
}

const timeUnits: readonly (readonly [RegExp, number])[] = [
  [/^(|s|sec|seconds?)$/, 1000],
  [/^(usec|[uµμ]s)$/, 0.001],
  [/^(ms|msec)$/, 1],
  [/^(m|min|minutes?)$/, 60_000],
  [/^(h|hr|hours?)$/, 3_600_000],
  [/^(d|days?)$/, dayMs],
  [/^(w|weeks?)$/, 7 * dayMs],
  [/^(M|months?)$/, 30.4375 * dayMs],
  [/^(y|years?)$/, 365.25 * dayMs],
];

/** Parses a time span of systemd.time(7), such as `1min 30s` or `infinity`. */
export function parseSpanMs(text: string): number {
  if (text === "infinity") return Infinity;
  let totalMs = 0;
  const rest = text.replace(
    /\+?(\d+(?:\.\d+)?|\.\d+)(?![\d.])\s*([a-zA-Zµμ]*)\s*/gy,
    (_, count: string, unit: string) => {
      totalMs += Number(count) * (timeUnits.find(([pattern]) => pattern.test(unit))?.[1] ?? Number.NaN);
      return "";
    },
  );
  if (text !== "" && rest === "" && totalMs * 1000 < 2 ** 64) return totalMs;
  throw new SettingError("expected a time span such as 1min 30s");
}

/** Parses a size with a suffix to the base 1024, or `infinity`. */
export function parseSize(text: string): number {
  if (text === "infinity") return Infinity;
  const [, count, suffix = "B"] = /^(\d{1,20}(?:\.\d+)?)\s*([BKMGTPE])?$/.exec(text) ?? [];
  if (count === undefined) throw new SettingError("expected an absolute size such as 512M");
  return Math.floor(Number(count) * 1024 ** "BKMGTPE".indexOf(suffix));
}

const signalNames = `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP
  TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS`.split(/\s+/);

/** The Linux number of a signal. */
export function parseSignal(text: string): number {
  const name = text.replace(/^SIG/, "");
  if (signalNames.includes(name)) return signalNames.indexOf(name) + 1;
  const [, end, offset = "0"] = /^RT(MIN|MAX)([+-]\d+)?$/.exec(name) ?? [];
  const signal = end === undefined ? Number(text) : (end === "MIN" ? 34 : 64) + Number(offset);
  if (Number.isInteger(signal) && signal >= 1 && signal <= 64) return signal;
  throw new SettingError("expected a signal such as SIGTERM");
}

export function signalName(signal: number): string {
  return signalNames[signal - 1] ?? `RTMIN+${signal - 34}`;
}

const lsbStatuses =
  "SUCCESS FAILURE INVALIDARGUMENT NOTIMPLEMENTED NOPERMISSION NOTINSTALLED NOTCONFIGURED NOTRUNNING".split(" ");
const bsdStatuses = `USAGE DATAERR NOINPUT NOUSER NOHOST UNAVAILABLE SOFTWARE OSERR OSFILE CANTCREAT IOERR TEMPFAIL
  PROTOCOL NOPERM CONFIG`.split(/\s+/);

/** An exit status by number or name, or a signal as a negative number. */
export function parseExitStatus(text: string): number {
  if (/^\d+$/.test(text)) return parseInteger(text, 0, 255);
  if (lsbStatuses.includes(text)) return lsbStatuses.indexOf(text);
  if (bsdStatuses.includes(text)) return 64 + bsdStatuses.indexOf(text);
  return -parseSignal(text);
}

export function parseAbsolutePath(text: string): string {
  const parts = text.split("/").filter((part) => part !== "" && part !== ".");
  if (!text.startsWith("/") || parts.includes("..")) throw new SettingError("expected an absolute path");
  return `/${parts.join("/")}`;
}

export function isAssignment(text: string): boolean {
  return /^[A-Za-z_]\w*=/.test(text);
}

/** Keeps the last value of each variable, at the position of its first. */
export function mergeEnvironment(assignments: readonly string[]): string[] {
  return [...new Map(assignments.map((text) => [text.split("=", 1)[0], text])).values()];
}

/** Removes variables by name, or by exact assignment. */
export function withoutVariables(assignments: readonly string[], unset: readonly string[]): string[] {
  return assignments.filter((text) => !unset.includes(text) && !unset.includes(text.slice(0, text.indexOf("="))));
}
