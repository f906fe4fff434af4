import { capabilityName, capabilityNames } from "@revoada/workload/internal/controller";
import { entriesGlob, matchesGlob } from "../unit-file/glob.ts";
import type { Condition } from "../unit-file/settings.ts";
import { parseBoolean, parseSize } from "../unit-file/values.ts";
import { SettingError } from "../unit-file/words.ts";
import { type FileStatus, type Machine, readOsRelease, readText, stat } from "./machine.ts";

type Test = (machine: Machine, argument: string) => boolean | Promise<boolean>;

/** Evaluates an expression such as `>= 5.10`. `$=` matches a pattern. */
function compare(
  actual: string,
  expression: string,
  defaultOperator: string,
  normalize = (text: string) => text,
): boolean {
  const [, operator = defaultOperator, expected = ""] = /^([<>=!$]+)?\s*(.*)$/s.exec(expression) ?? [];
  if (operator.includes("$")) return matchesGlob(expected, actual) !== operator.startsWith("!");
  const order = actual.localeCompare(normalize(expected), "en", { numeric: true });
  return operator.replace("!=", "<>").includes("<=>".charAt(Math.sign(order) + 1));
}

function isSet(words: readonly string[], argument: string): boolean {
  return words.some((word) => word === argument || (!argument.includes("=") && word.startsWith(`${argument}=`)));
}

async function procField({ channel }: Machine, file: string, name: string): Promise<string> {
  return new RegExp(`^${name}\\s*:(.*)$`, "m").exec(await readText(channel, `/proc/${file}`))?.[1]?.trim() ?? "";
}

async function hasCpuFeature(machine: Machine, feature: string): Promise<boolean> {
  return (await procField(machine, "cpuinfo", "flags")).split(" ").includes(feature.toLowerCase());
}

/** Tells containers from virtual machines, but not one hypervisor from another. */
async function isVirtualized(machine: Machine, kind: string): Promise<boolean> {
  const isContainer =
    (await machine.channel.query("glob", "/{.dockerenv,run/.containerenv,run/systemd/container}")) !== "";
  const isMachine = !isContainer && (await hasCpuFeature(machine, "hypervisor"));
  if (kind === "container" || kind === "vm") return kind === "vm" ? isMachine : isContainer;
  return /^(yes|no|true|false|0|1)$/.test(kind) && parseBoolean(kind) === (isContainer || isMachine);
}

async function isOnMains({ channel }: Machine): Promise<boolean> {
  const supplies = ((await channel.query("glob", "/sys/class/power_supply/*/online")) ?? "").split("\0");
  return (await Promise.all(supplies.map((path) => readText(channel, path)))).some((text) => text !== "0");
}

const fileTest =
  (test: (status: FileStatus) => boolean): Test =>
  async ({ channel }, path) =>
    test(await stat(channel, path));

const tests: Readonly<Record<string, Test>> = {
  PathExists: fileTest(({ exists }) => exists),
  PathIsDirectory: fileTest(({ isDirectory }) => isDirectory),
  PathIsSymbolicLink: fileTest(({ isLink }) => isLink),
  PathIsReadWrite: fileTest(({ exists, isReadOnly }) => exists && !isReadOnly),
  FileNotEmpty: fileTest(({ hasContent }) => hasContent),
  FileIsExecutable: fileTest(({ isExecutable }) => isExecutable),
  PathExistsGlob: async ({ channel }, pattern) => (await channel.query("glob", pattern)) !== "",
  DirectoryNotEmpty: async ({ channel }, path) => (await channel.query("glob", entriesGlob(path))) !== "",
  PathIsMountPoint: async ({ channel }, path) =>
    (await readText(channel, "/proc/self/mounts")).includes(` ${path.replaceAll(" ", "\\040")} `),
  Host: ({ facts: { H = "", m } }, pattern) => pattern === m || matchesGlob(pattern.toLowerCase(), H.toLowerCase()),
  Architecture: ({ facts: { a } }, name) => name === "native" || name === a,
  User: ({ facts: { u, U } }, name) => (name === "@system" ? Number(U) < 1000 : name === u || name === U),
  Group: ({ facts: { g, G } }, name) => name === g || name === G,
  Environment: ({ environment }, argument) => isSet(environment, argument),
  KernelCommandLine: async ({ channel }, argument) =>
    isSet((await readText(channel, "/proc/cmdline")).split(" "), argument),
  KernelVersion: ({ facts: { v = "" } }, text) =>
    (text.match(/(?:[<>=!$]+\s*)?\S+/g) ?? []).every((one) => compare(v, one, "$=")),
  OSRelease: async ({ channel }, text) => {
    const os = await readOsRelease(channel);
    return [...text.matchAll(/(\w+)(\S+)/g)].every(([, key = "", rest = ""]) => compare(os.get(key) ?? "", rest, "="));
  },
  CPUs: async ({ channel }, text) =>
    compare(String((await readText(channel, "/proc/stat")).match(/^cpu\d/gm)?.length), text, ">="),
  Memory: async (machine, text) => {
    const bytes = Number.parseInt(await procField(machine, "meminfo", "MemTotal"), 10) * 1024;
    return compare(String(bytes), text, ">=", (size) => String(parseSize(size)));
  },
  Capability: async (machine, name) => {
    const bit = capabilityNames.indexOf(capabilityName(name));
    return Math.floor(Number.parseInt(await procField(machine, "self/status", "CapBnd"), 16) / 2 ** bit) % 2 === 1;
  },
  CPUFeature: hasCpuFeature,
  Virtualization: isVirtualized,
  ACPower: async (machine, text) => parseBoolean(text) === (await isOnMains(machine)),
  // A machine that has joined a cluster is past its first boot and its offline updates.
  FirstBoot: (_, text) => !parseBoolean(text),
  NeedsUpdate: () => false,
};

/** Checks a `Condition*=` or `Assert*=`. One with an invalid argument does not hold. */
export async function holds(machine: Machine, { test, argument, isNegated }: Condition): Promise<boolean> {
  try {
    return (await tests[test]?.(machine, argument)) === !isNegated;
  } catch (error) {
    if (error instanceof SettingError) return false;
    throw error;
  }
}
