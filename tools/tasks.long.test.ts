import { execFileSync } from "node:child_process";
import { appendFileSync, cpSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "./run.ts";
import { publishedPackages, root, workspacePackages } from "./workspace.ts";

const copy = mkdtempSync(join(tmpdir(), "revoada-tasks-"));
const git = (cwd: string, ...words: string[]) => execFileSync("git", words, { cwd, encoding: "utf8" });
const commonTasks = ["build", "types", "lint", "test"];
let latest: ReturnType<typeof plan>;

function plan(): { taskId: string; hash: string; command: string }[] {
  const { status, output } = run("turbo", ["run", ...commonTasks, "api:check", "--dry=json"], copy);
  expect(status, output).toBe(0);
  const { tasks } = JSON.parse(output.slice(0, output.lastIndexOf("\n}") + 2));
  return (tasks as ReturnType<typeof plan>).filter(({ command }) => command !== "<NONEXISTENT>");
}

function tasksAfterChanging(file: string): string[] {
  const cached = new Set(latest.map(({ hash }) => hash));
  appendFileSync(join(copy, file), "\n");
  latest = plan();
  return latest.flatMap(({ taskId, hash }) => (cached.has(hash) ? [] : taskId.replace("@revoada/", "")));
}

beforeAll(() => {
  for (const file of git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0"))
    if (file !== "" && existsSync(join(root, file))) cpSync(join(root, file), join(copy, file));
  git(copy, "init", "--quiet");
  latest = plan();
}, 120_000);

afterAll(() => rmSync(copy, { recursive: true }));

test("every package has the common tasks", () => {
  const planned = new Set(latest.map(({ taskId }) => taskId));
  const expected = workspacePackages().flatMap(({ manifest }) => commonTasks.map((task) => `${manifest.name}#${task}`));
  expect(expected.filter((id) => !planned.has(id))).toEqual([]);
});

test("a change of fabric runs every task of the published packages again", () => {
  const expected = publishedPackages().flatMap(({ folder }) =>
    commonTasks.map((task) => `${basename(folder)}#${task}`),
  );
  expect(tasksAfterChanging("packages/fabric/src/index.ts")).toEqual(expect.arrayContaining(expected));
});

test("a change of a layer runs its dependants, also indirect ones, and no other layer", () => {
  const tasks = tasksAfterChanging("packages/layers/topology/src/index.ts");
  expect(tasks).toEqual(expect.arrayContaining(["topology#api:check", "formation#types", "bench#test"]));
  expect(tasks.filter((id) => /^(fabric|catalog|consensus-raft)#/.test(id))).toEqual([]);
});

test.for([
  ["packages/layers/topology/test/limits.test.ts", ["topology#lint", "topology#test", "topology#types"]],
  ["docs/commands.md", ["bench#test", "node#test"]],
] as const)("a change of %s runs only the tasks that read it", ([file, tasks]) => {
  expect(tasksAfterChanging(file).toSorted()).toEqual(tasks);
});
