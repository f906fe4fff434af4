import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { parseCommand, UsageError } from "../src/command.ts";
import { TemporaryDirectory } from "../src/leftovers.ts";
import { bundleMain } from "../src/packaged.ts";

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

test.each(["--against", "--commit"])("%s refuses a commit that the history lacks", (flag) => {
  expect(() => parseCommand(["k8s", flag, "v0"])).toThrow(UsageError);
  expect(() => parseCommand(["k8s", flag, "v0"])).toThrow(`${flag}: the history has no commit "v0"`);
});

test.each(["--against", "--before"])("%s refuses a suite or a section that cannot compare builds", (flag) => {
  expect(() => parseCommand(["k8s", "idle", flag, "HEAD"])).toThrow(`idle cannot compare builds, as ${flag} asks`);
  expect(() => parseCommand(["--only", "etcd-calls,etcd-kills", flag, "HEAD"])).toThrow("etcd-kills cannot compare");
});

test.each(["--commit", "--bundle"])("%s refuses a suite that starts no packaged daemon", (flag) => {
  expect(() => parseCommand(["raft", flag, "HEAD"])).toThrow(
    `raft runs layers of the working tree, not the build of ${flag}`,
  );
});

test("of a suite, the sections that would ignore a build are left out by name", async () => {
  await using bundle = new TemporaryDirectory("command");
  mkdirSync(dirname(join(bundle.path, bundleMain)), { recursive: true });
  writeFileSync(join(bundle.path, bundleMain), "");
  expect(parseCommand(["etcd", "--before", bundle.path])).toMatchObject({
    sections: ["etcd-calls"],
    leftOut: ["etcd-kills", "etcd-deletions"],
  });
  expect(parseCommand(["--before", bundle.path]).sections).toEqual(["faces", "etcd-calls", "nomad", "k8s"]);
  expect(parseCommand(["content", "--bundle", bundle.path]).sections).toEqual(["content-writes"]);
  expect(parseCommand(["etcd", "--bundle", bundle.path]).leftOut).toEqual([]);
});

test("two flags for the same build are refused", () => {
  expect(() => parseCommand(["k8s", "--commit", "HEAD", "--bundle", "."])).toThrow("both name the measured build");
  expect(() => parseCommand(["k8s", "--against", "HEAD", "--before", "."])).toThrow("both name the other build");
});

test("a comparison of builds needs enough rounds for an interval", () => {
  expect(() => parseCommand(["k8s", "--against", "HEAD", "--rounds", "2"])).toThrow("needs at least 3");
});
