import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { commandName, type CommandSpec } from "../src/cli/command.ts";
import { commands } from "../src/cli/commands.ts";
import { helpGroups } from "../src/cli/help-groups.ts";
import { flagLabel, flagMeaning, usageOf } from "../src/cli/help.ts";
import { commonFlags } from "../src/cli/parse.ts";

const prose = (text: string): string => text.replaceAll(/[<*|]/g, "\\$&");

type Flag = CommandSpec["flags"][number];

const labelOf = (flag: Flag): string => `\`${flagLabel(flag).trim().replaceAll("|", "\\|")}\``;
const rowOf = (flag: Flag): string => `| ${labelOf(flag)} | ${prose(flagMeaning(flag))} |`;

function flagTable(flags: readonly Flag[]): readonly string[] {
  return flags.length === 0 ? [] : ["| flag | meaning |", "|---|---|", ...flags.map(rowOf), ""];
}

/** A flag that means the same in most commands is explained once. */
const usesOfFlags = Map.groupBy(
  commands.flatMap(({ flags }) => flags),
  rowOf,
);
const sharedFlags = [...usesOfFlags.values()].flatMap((uses) =>
  uses.length > commands.length / 2 ? uses.slice(0, 1) : [],
);
const isShared = (flag: Flag): boolean => sharedFlags.some((one) => rowOf(one) === rowOf(flag));

function flagList(flags: readonly Flag[]): readonly string[] {
  const shared = flags.filter(isShared).map(labelOf);
  const table = flagTable(flags.filter((flag) => !isShared(flag)));
  return shared.length === 0 ? table : [...table, `[Shared flags](#shared-flags): ${shared.join(", ")}`, ""];
}

/** Commands that take the daemon's settings link to their page. */
function flagsOf(command: CommandSpec): readonly string[] {
  const settings = commands.find((one) => commandName(one) === "up")?.flags ?? [];
  const isSetting = (flag: Flag): boolean => settings.some(({ name }) => name === flag.name);
  if (command.flags.filter(isSetting).length < settings.length / 2) return flagList(command.flags);
  const own = command.flags.filter((flag) => !isSetting(flag));
  return ["It takes [the daemon's settings](settings.md) as flags.", "", ...flagList(own)];
}

function section(command: CommandSpec): readonly string[] {
  const details = command.details === undefined ? [] : [prose(command.details.join(" ")), ""];
  const examples = command.examples.flatMap((example) => [`# ${example.meaning}`, example.command]);
  return [
    `### ${commandName(command)}`,
    "",
    `\`${usageOf(command)}\`: ${prose(command.summary)}`,
    "",
    ...details,
    ...(examples.length === 0 ? [] : ["```sh", ...examples, "```", ""]),
    ...flagsOf(command),
  ];
}

test("the page of commands is the help of the command line", async () => {
  const groupOf = ({ path }: CommandSpec): string =>
    [...helpGroups].find(([, words]) => words.includes(path[0] ?? ""))?.[0] ?? "Other";
  const groups = Array.from(helpGroups, ([title, words]) => {
    const place = ({ path }: CommandSpec): number => words.indexOf(path[0] ?? "");
    const members = commands.filter((command) => groupOf(command) === title).toSorted((a, b) => place(a) - place(b));
    const firstOfWord = members.filter(({ path }, index) => path[0] !== members[index - 1]?.path[0]);
    const links = firstOfWord.map(({ path }) => `[${path[0]}](#${path.join("-")})`);
    return { title, members, links };
  });
  const page = [
    "# Commands",
    "",
    "The same text as `revoada COMMAND --help`, made from the code by `pnpm vitest run --project node commands-page -u`.",
    "",
    "| group | commands |",
    "|---|---|",
    ...groups.map(({ title, links }) => `| ${title} | ${links.join(" · ")} |`),
    "",
    "## Shared flags",
    "",
    "Every command takes these flags:",
    "",
    ...flagTable(commonFlags),
    "Most take these:",
    "",
    ...flagTable(sharedFlags),
    ...groups.flatMap(({ title, members }) => [`## ${title}`, "", ...members.flatMap(section)]),
  ];
  await expect(page.join("\n")).toMatchFileSnapshot(join(import.meta.dirname, "../../../docs/commands.md"));
});

test("predictions and notifications name only commands that exist", () => {
  const files = globSync(
    join(import.meta.dirname, "../../../packages/services/{what-if,https,notify,reboot}/src/**/*.ts"),
  );
  const named = files.flatMap((file) => readFileSync(file, "utf8").match(/(?<=\brevoada )[a-z-]+ [a-z][a-z-]*/g) ?? []);
  const exists = (words: string): boolean => commands.some((one) => `${words} `.startsWith(`${commandName(one)} `));
  expect(named).toContain("volume convert");
  expect(named.filter((words) => !exists(words))).toEqual([]);
});
