import { join } from "node:path";
import { expect, test } from "vitest";
import { settings, variableOf, type SettingName } from "../src/config/settings.ts";

function cell(text: string): string {
  return text.replaceAll("|", "\\|");
}

function row(name: SettingName): string {
  const { flag } = settings[name];
  const value = flag.value === undefined ? "" : ` ${flag.value}`;
  const choices = flag.choices === undefined ? "" : ` (${flag.choices.join(", ")})`;
  return `| \`--${flag.name}${cell(value)}\` | \`${name}\` | \`${variableOf(name)}\` | ${cell(flag.summary + choices)} |`;
}

test("the settings page lists the daemon's settings", async () => {
  const page = [
    "# Settings",
    "",
    "Made from the code by `pnpm vitest run --project node settings-page -u`. [Operating a cluster](operations.md#settings) tells how they are given.",
    "",
    "| flag | in files | variable | meaning |",
    "|---|---|---|---|",
    ...(Object.keys(settings) as SettingName[]).map(row),
    "",
  ];
  await expect(page.join("\n")).toMatchFileSnapshot(join(import.meta.dirname, "../../../docs/settings.md"));
});
