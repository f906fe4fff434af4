import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ControlGroups } from "../src/supervisor/control-groups.ts";

/** The files of a version 2 hierarchy. A group that is left out has no `cgroup.procs` to write to, like one of another user. */
function hierarchy(groups: Record<string, { procs?: string; type?: string }>) {
  const mountPoint = mkdtempSync(join(tmpdir(), "revoada-groups-"));
  onTestFinished(() => rmSync(mountPoint, { recursive: true }));
  for (const [path, { procs = "", type }] of Object.entries(groups)) {
    const directory = join(mountPoint, path);
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, "cgroup.procs"), procs);
    writeFileSync(join(directory, "cgroup.controllers"), "pids\n");
    writeFileSync(join(directory, "cgroup.subtree_control"), "");
    if (type !== undefined) writeFileSync(join(directory, "cgroup.type"), `${type}\n`);
  }
  return {
    open: (own: string) =>
      ControlGroups.open("revoada", [{ version: 2, mountPoint, controllers: [] }], own)?.directories.map((directory) =>
        directory.slice(mountPoint.length),
      ),
    enabled: (path: string) => readFileSync(join(mountPoint, path, "cgroup.subtree_control"), "utf8"),
  };
}

test("root makes its groups at the top, and enables controllers there although the top has processes", () => {
  const { open, enabled } = hierarchy({ "/": { procs: "1\n" }, "/service": { procs: "7\n", type: "domain" } });
  expect(open("/service")).toEqual(["/revoada"]);
  expect(enabled("/")).toBe("+pids");
});

test("in a terminal, a user's groups go to the top of the delegated subtree, and the terminal's group stays as it is", () => {
  const { open, enabled } = hierarchy({
    "/user.slice/user@1.service": { type: "domain" },
    "/user.slice/user@1.service/terminal.scope": { procs: "7\n", type: "domain" },
  });
  expect(open("/user.slice/user@1.service/terminal.scope")).toEqual(["/user.slice/user@1.service/revoada"]);
  expect(enabled("/user.slice/user@1.service")).toBe("+pids");
  expect(enabled("/user.slice/user@1.service/terminal.scope")).toBe("");
});

test.each([
  ["a delegated group", "/service"],
  ["the top of a container's cgroup namespace", "/"],
])("no controller is enabled in %s that has processes", (_, own) => {
  const { open, enabled } = hierarchy({ [own]: { procs: "7\n", type: "domain" } });
  expect(open(own)).toEqual([join(own, "revoada")]);
  expect(enabled(own)).toBe("");
});

test("a threaded group is not used, since its children cannot hold processes", () => {
  expect(hierarchy({ "/service": { procs: "7\n", type: "domain threaded" } }).open("/service")).toBeUndefined();
});
