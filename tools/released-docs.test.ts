import { describe, expect, test } from "vitest";
import type { CommandSpec } from "../apps/node/src/cli/command.ts";
import { commands } from "../apps/node/src/cli/commands.ts";
import { unexplained } from "./docs/accepted-breaks.ts";
import { codeBlocks, typeErrors } from "./docs/code-blocks.ts";
import { changedSettings, commandLines, refusedLines } from "./docs/command-lines.ts";
import { readSource } from "./workspace.ts";

const fenced = (language: string, code: string): string => `\`\`\`${language}\n${code}\n\`\`\`\n`;

test("a documented export or entry point that is gone is reported with its page and line", () => {
  const page = [
    fenced("ts", 'import { isFabricError, removedName } from "@revoada/fabric";'),
    fenced("js", 'import { removedToo } from "@revoada/fabric";\nconst untyped = (value) => value;'),
    fenced("ts", 'import { isFabricError } from "@revoada/fabric/removed";'),
  ].join("");
  expect(typeErrors(codeBlocks(new Map([["docs/page.md", page]])), ["@revoada/source"])).toEqual([
    expect.stringMatching(/^docs\/page\.md\(2,.*no exported member 'removedName'/),
    expect.stringMatching(/^docs\/page\.md\(5,.*no exported member 'removedToo'/),
    expect.stringMatching(/^docs\/page\.md\(9,.*Cannot find module '@revoada\/fabric\/removed'/),
  ]);
});

describe("a command line", () => {
  const refused = (page: string, text: string, known: readonly CommandSpec[] = commands) =>
    refusedLines(commandLines(new Map([[page, text]])), known);
  const without = (flag: string): readonly CommandSpec[] =>
    commands.map((command) => ({ ...command, flags: command.flags.filter(({ name }) => name !== flag) }));

  test.for([
    ["a script", fenced("sh", "revoada token create \\\n  --uses 1 2>errors # once")],
    ["a substitution", fenced("sh", "token=$(sudo revoada token create --uses 1)")],
    ["a transcript", fenced("console", "$ revoada token create --uses 1\nrevoada is not run here")],
    ["a sentence", "Limit it with `revoada token create --uses`."],
    ["a table of flags", "### token create\n\n| `--uses N` | how many nodes may join |"],
  ] as const)("in %s is refused once its flag is removed", ([, text]) => {
    expect(refused("docs/commands.md", text)).toEqual([]);
    expect(refused("docs/commands.md", text, without("uses"))).toEqual([
      expect.stringContaining('unknown flag "--uses"'),
    ]);
  });

  test("is refused for a command or a listed choice that is gone, and in a script for a missing argument", () => {
    expect(refused("README.md", "`revoada token print`")).toHaveLength(1);
    expect(refused("docs/commands.md", "### status\n| `--output FORMAT` | the format (json, xml) |")).toHaveLength(1);
    expect(refused("README.md", fenced("sh", "revoada token revoke"))).toHaveLength(1);
    expect(refused("README.md", "`revoada token revoke`, `revoada COMMAND --help`")).toEqual([]);
  });

  test("stands for each row of the settings, whose key and variable must stay too", () => {
    const settings = readSource("docs/settings.md");
    const pages = (text: string) => new Map([["docs/settings.md", text]]).set("docs/commands.md", "### up\n");
    const lines = commandLines(pages(settings));
    expect([...refusedLines(lines, commands), ...changedSettings(pages(settings))]).toEqual([]);
    expect(refusedLines(lines, without("rack"))).toHaveLength(1);
    expect(changedSettings(pages(settings.replace("`rack`", "`shelf`").replace("_ZONE", "_AREA")))).toHaveLength(2);
  });
});

test("a break is accepted only while it occurs and has its row on the next release's page", () => {
  const breaks = [{ finding: /--old/, row: "`--old` is gone" }];
  const page = "| `--old` is gone. | Use `--new`. |";
  expect(unexplained(["no --old", "no --other"], breaks, page)).toEqual(["no --other"]);
  expect(unexplained(["no --old"], breaks, "")).toEqual([expect.stringContaining("has no row")]);
  expect(unexplained([], breaks, page)).toEqual([expect.stringContaining("delete that entry")]);
});
