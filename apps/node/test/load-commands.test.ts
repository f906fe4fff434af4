import { expect, test } from "vitest";
import { commands } from "../src/cli/commands.ts";
import { loadCommands, singleCommands } from "../src/cli/load-commands.ts";

test.each([...singleCommands.keys()])("%s loads exactly the commands that start with that word", async (word) => {
  expect(await loadCommands(word)).toEqual(commands.filter(({ path }) => path[0] === word));
});

test.each([undefined, "help", "chain", "aply", "constructor"])("%s loads all commands", async (word) => {
  expect(await loadCommands(word)).toBe(commands);
});
