import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { commands } from "../src/cli/commands.ts";
import { loadCommands, singleCommands } from "../src/cli/load-commands.ts";

test.each([...singleCommands.keys()])("%s loads exactly the commands that start with that word", async (word) => {
  expect(await loadCommands(word)).toEqual(commands.filter(({ path }) => path[0] === word));
});

test.each([undefined, "help", "chain", "aply", "constructor"])("%s loads all commands", async (word) => {
  expect(await loadCommands(word)).toBe(commands);
});

test("status loads no dependency, and no whole package but fabric and utils", () => {
  const script = `
    import { registerHooks } from "node:module";
    const names = new Set();
    registerHooks({ resolve: (name, context, next) => (names.add(name), next(name, context)) });
    await import("${new URL("../src/cli/run.ts", import.meta.url).href}");
    await import("${new URL("../src/cli/commands/status.ts", import.meta.url).href}");
    console.log([...names].join(" "));`;
  const options = ["--conditions=@revoada/source", "--input-type=module", "--eval", script];
  const names = execFileSync(process.execPath, options, { encoding: "utf8", timeout: 30_000 }).trim().split(" ");
  const packages = names.filter((name) => !/^(\.|node:|file:|@revoada\/.+\/)/.test(name));
  expect(packages.toSorted()).toEqual(["@revoada/fabric", "@revoada/utils"]);
});
