import { expect, test } from "vitest";
import { parseCommand, UsageError } from "../src/command.ts";

test("with nothing said, everything is measured", () => {
  const { sections, quick } = parseCommand([]);
  expect(sections).toContain("commits");
  expect(sections).toContain("losses");
  expect(quick).toBe(false);
});

test("a suite brings its sections, and only those that are named", () => {
  expect(parseCommand(["raft"]).sections).not.toContain("losses");
  expect(parseCommand(["raft", "--only", "failover,growth"]).sections).toEqual(["failover", "growth"]);
});

test("the suite that commits once were is still known by its name", () => {
  expect(parseCommand(["consensus"]).sections).toEqual(["commits"]);
});

test("rounds are a whole number above 0", () => {
  expect(parseCommand(["workloads", "--rounds", "3"]).rounds).toBe(3);
  for (const rounds of ["0", "1.5", "few"])
    expect(() => parseCommand(["--rounds", rounds])).toThrow("expected a whole number above 0");
});

test("an unknown suite is refused with the known ones", () => {
  expect(() => parseCommand(["speed"])).toThrow(UsageError);
  expect(() => parseCommand(["raft", "--only", "losses"])).toThrow("known: commits, failover");
  expect(() => parseCommand(["--slow"])).toThrow(UsageError);
  expect(() => parseCommand(["--limit-seconds", "soon"])).toThrow("expected a number above 0");
});

test.each(["--bundle", "--before"])("%s refuses a directory that holds no bundle", (flag) => {
  expect(() => parseCommand([flag, import.meta.dirname])).toThrow('expected the output of "pnpm bundle"');
});
