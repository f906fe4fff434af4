import { splitName, stemOf } from "./unit-name.ts";
import { SettingError, unescapeText } from "./words.ts";

/** The specifiers that depend on the machine and the user, by their letter, and the pid of the shim under `$`. */
export type MachineFacts = Readonly<Record<string, string>>;

/** Used while a unit is not placed: the directories of a system manager, and the specifier itself for the rest. */
const unplaced: MachineFacts = {
  ...Object.fromEntries([..."aAbBgGHlmMoquUvwW"].map((letter) => [letter, `%${letter}`])),
  t: "/run",
  S: "/var/lib",
  C: "/var/cache",
  L: "/var/log",
  E: "/etc",
  T: "/tmp",
  V: "/var/tmp",
  h: "/%h",
  s: "/bin/sh",
  d: "/run/credentials",
};

/** `%n` has two characters and can stand for 255, in each of thousands of instances. */
const maxGrowth = 32 * 1024;

function unescapeName(text: string): string {
  return unescapeText(text.replaceAll("-", "/"));
}

/** Returns a function that resolves the `%` specifiers of systemd.unit(5), in the texts of one unit. */
export function specifierResolver(name: string, facts: MachineFacts = {}): (text: string) => string {
  const { prefix, instance = "" } = splitName(name);
  const last = prefix.slice(prefix.lastIndexOf("-") + 1);
  const values: MachineFacts = {
    ...unplaced,
    ...facts,
    "%": "%",
    n: name,
    N: stemOf(name),
    p: prefix,
    P: unescapeName(prefix),
    i: instance,
    I: unescapeName(instance),
    j: last,
    J: unescapeName(last),
    f: `/${unescapeName(instance || prefix)}`.replace("//", "/"),
  };
  let growth = 0;
  return (text) =>
    text.replace(/%([%A-Za-z\d])/g, (whole, letter: string) => {
      const value = values[letter];
      if (value === undefined) throw new SettingError(`unknown specifier ${whole}`);
      growth += value.length - whole.length;
      if (growth > maxGrowth)
        throw new SettingError(`specifiers add more than ${maxGrowth} characters to the unit`, true);
      return value;
    });
}
