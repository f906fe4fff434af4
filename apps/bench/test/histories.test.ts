import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { differences, keptFiles, updatedBy } from "../src/histories/differences.ts";
import { judge, judgeRefusal, type Observation } from "../src/histories/judge.ts";
import { drawHistory } from "../src/histories/steps.ts";

const app = "app release=2 variable=1 config=1";
const front = "front release= variable=1 config=1-app";
const docker: Observation = {
  data: { volume: { records: "step-1\n" }, state: { seed: "from the image\n" } },
  started: [app],
  running: [app, front],
  answer: `${app}\n/volume/records:step-1\n`,
};

describe("the judge of a step", () => {
  test("finds nothing in the same outcome", () => {
    expect(judge(docker, structuredClone(docker))).toEqual([]);
  });

  test.for<readonly [string, Partial<Observation>, string]>([
    ["a lost record", { data: { ...docker.data, volume: { records: "" } } }, "the data in /volume"],
    ["a further file", { data: { ...docker.data, volume: { records: "step-1\n", init: "" } } }, "the data in /volume"],
    ["a missing volume", { data: { volume: { records: "step-1\n" } } }, "the data in /state"],
    ["a restore that runs again", { started: [app, "restore release=2"] }, "the services that started"],
    ["a second start", { started: [app, app] }, "the services that started"],
    ["a missing start", { started: [] }, "the services that started"],
    ["a start on the old image", { started: [app.replace("=2", "=1")] }, "the services that started"],
    ["a service that is down", { running: [app] }, "the services that run"],
    ["a visitor without an answer", { answer: undefined }, "the visitor's answer"],
  ])("finds %s", ([, change, subject]) => {
    expect(judge(docker, { ...docker, ...change })).toEqual([expect.stringContaining(`${subject}: expected`)]);
  });

  test("lets a needless start be left out, but not be doubled, and excuses no other", () => {
    const expected = { ...docker, started: [app, "init"], needless: [app, front] };
    const isWrong = (...started: readonly string[]): boolean => judge(expected, { ...docker, started }).length > 0;
    expect([isWrong("init"), isWrong(app, "init")]).toEqual([false, false]);
    expect([isWrong(app), isWrong(app, app, "init"), isWrong(front, "init")]).toEqual([true, true, true]);
  });

  test("finds what a refused command has changed, added or removed", () => {
    const before = { kept: "1", changed: "1", removed: "1" };
    expect(judgeRefusal(before, before)).toEqual([]);
    const subjects = judgeRefusal(before, { kept: "1", changed: "2", added: "1" }).map((line) => line.split(",")[0]);
    expect(subjects).toEqual(["changed", "removed", "added"]);
  });
});

describe("the intended differences", () => {
  test("data that Docker has left behind is expected with what was written since", () => {
    const kept = { records: "a\n", init: "ran\n", copied: "b" };
    expect(keptFiles(kept, { init: "ran\n" })).toEqual({ ...kept, init: "ran\nran\n" });
  });

  test("what an earlier volume still had is not expected twice", () => {
    const stale = { records: "a\n", init: "ran\n" };
    const kept = { records: "a\nb\n", init: "ran\nran\n" };
    const found = { ...stale, init: "ran\nran\n" };
    expect(keptFiles(kept, found, stale)).toEqual({ records: "a\nb\n", init: "ran\nran\nran\n" });
  });

  test("up for one service applies the files of its dependencies, and not of its dependants", () => {
    const project = { ...drawHistory(1).project, roles: ["front", "app", "worker"] } as const;
    expect(updatedBy({ type: "up", role: "front" }, project)).toEqual(["front", "app"]);
    expect(updatedBy({ type: "up", role: "app" }, project)).toEqual(["app"]);
  });

  test("are those that the reference lists", () => {
    const page = readFileSync(new URL("../../../docs/compose-reference.md", import.meta.url), "utf8");
    const section = page.split("\n## ").find((text) => text.startsWith("Differences from Docker")) ?? "";
    const listed = Array.from(section.matchAll(/^\| \*(.+?)\* \|/gm), ([, name]) => name);
    expect(listed).toEqual(Object.keys(differences));
  });
});

describe("the histories", () => {
  test("are the same for a seed", () => {
    expect(drawHistory(7)).toEqual(drawHistory(7));
    expect(drawHistory(7).steps).not.toEqual(drawHistory(8).steps);
  });

  test("of the first fifty seeds have each edit and each action", () => {
    const steps = Array.from({ length: 50 }, (_, index) => drawHistory(index + 1).steps).flat();
    const edits = steps.flatMap(({ edit }) => (edit?.type === "rename" ? edit.subject : (edit?.type ?? [])));
    const kinds = [...edits, ...steps.map(({ action }) => action.type)];
    const wanted = `variable,config,tag,moved tag,add or remove,directory,volume,bind,app,front,
      up,down,stop,start,restart,run,cp,pull,exec,visit,crash`;
    expect(kinds).toEqual(expect.arrayContaining(wanted.split(/,\s*/)));
  });
});
