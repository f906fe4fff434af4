import type { Translation } from "@revoada/compose";
import { expect, test } from "vitest";
import type { Workload } from "../src/deploy/cluster/workloads.ts";
import { editedPaths } from "../src/deploy/commands/start-stop/edited-files.ts";
import { type ReadOnlyCopy, withVersions } from "../src/deploy/data/read-only-copies/versions.ts";
import type { LocalPath } from "../src/types.ts";
import { bind, convert, directory, file, find, volume } from "./projects.ts";

function projectWith(content: LocalPath, { isReadOnly = true, variable = "1" } = {}): Translation {
  const web = {
    environment: { VARIABLE: variable },
    volumes: [volume("store"), bind("/shop/site", "/site", { read_only: isReadOnly })],
  };
  return convert(
    { web },
    { top: { volumes: { store: {} } }, local: { "/shop/site": content }, cluster: { claims: [] } },
  );
}

function editsBetween(live: Translation, wanted: Translation): readonly string[] {
  return editedPaths(find(live, "Deployment", "web") as Workload, find(wanted, "Deployment", "web") as Workload, "web");
}

const site = (text: string): LocalPath => directory({ page: file(text) });

test("an edit of a shipped directory is found, and one of the environment is not", () => {
  expect(editsBetween(projectWith(site("a")), projectWith(site("b")))).toEqual(["/site"]);
  expect(editsBetween(projectWith(site("a")), projectWith(site("a"), { variable: "2" }))).toEqual([]);
});

test("an edit of a writable file is found", () => {
  const writable = (text: string): Translation => projectWith(file(text), { isReadOnly: false });
  expect(editsBetween(writable("a"), writable("b"))).toEqual(["/site"]);
  expect(editsBetween(writable("a"), writable("a"))).toEqual([]);
});

test("an edit of a large directory is found", () => {
  const large = projectWith({ type: "unread", reason: "it is large" });
  const at = (version: string): Translation =>
    withVersions(
      large,
      (large.followed ?? []).map((path) => ({ ...path, version }) as ReadOnlyCopy),
    );
  expect(editsBetween(at("1"), at("2"))).toEqual(["/site"]);
  expect(editsBetween(at("1"), at("1"))).toEqual([]);
});
