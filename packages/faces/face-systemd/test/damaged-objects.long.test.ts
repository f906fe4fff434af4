import { type FormatRegistry, silentLogger } from "@revoada/fabric";
import { memoryCatalog, memoryFaceContext, seededRandom } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { objectsOfFile } from "@revoada/face-systemd/files";
import { damageInTurn } from "@revoada/mutants";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { expect, onTestFinished, test } from "vitest";
import { ClusterView } from "../src/api/cluster-view.ts";
import type { FileMirror } from "../src/api/file-mirror.ts";
import { start } from "../src/controller.ts";
import { UnitTable } from "../src/core/unit-table.ts";
import { readDefinition } from "../src/unit-file/definition.ts";
import { fileSet, service } from "./support.ts";

test("a manager that takes over skips a damaged object, and starts and stops other units", async () => {
  const catalog = memoryCatalog();
  const problems = [] as unknown[];
  const startManager = async (): Promise<{ view: ClusterView } & Disposable> => {
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    const context = memoryFaceContext({
      directory: "/nowhere",
      catalog,
      signal: stop.signal,
      clock: systemClock(),
      random: systemRandom(),
      formats: {} as FormatRegistry,
      logger: {
        ...silentLogger,
        error: (...line) => problems.push(line),
        warn: (...line) => line[0].startsWith("reconcile") && problems.push(line),
      },
    });
    await start(context);
    const view = new ClusterView(context, { update: () => undefined } as unknown as FileMirror);
    return { view, [Symbol.dispose]: () => stop.abort() };
  };
  const run = (view: ClusterView, type: string, unit: string): Promise<unknown> =>
    view.request({ op: "job", unit, type, mode: "replace" });
  const first = await startManager();
  const { objects } = first.view.context;
  const files = { "other.target": "[Unit]", "victim.service": service() };
  for (const object of Object.entries(files).flatMap(([path, text]) => objectsOfFile(path, text)))
    await objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
  await run(first.view, "start", "victim.service");
  first[Symbol.dispose]();
  const victims = (await objects.list({})).items.filter(({ ref }) => /^(victim|manager)/.test(ref.name));
  expect(victims.map(({ ref }) => ref.kind).sort()).toEqual(["Pod", "Unit", "UnitFile", "UnitManager"]);

  for await (const damage of damageInTurn(victims, {
    catalog,
    objects,
    random: seededRandom(1),
    mutantsPerObject: 20,
  })) {
    using manager = await startManager();
    void run(manager.view, "start", "other.target").catch(() => undefined);
    const isActive = (): unknown => problems[0] ?? manager.view.table.get("other.target")?.active;
    await expect.poll(isActive, { interval: 1, message: damage }).toBe("active");
    await run(manager.view, "stop", "other.target");
  }
  const events = (await objects.list({ kind: "Event" })).items.map(({ value }) => value["involvedObject"]);
  expect(events).toEqual(expect.arrayContaining([expect.objectContaining({ kind: "UnitManager" })]));
});

test("a unit whose specifiers add more than 32 KiB does not load", () => {
  const text = service(`ExecStartPre=a ${"%n".repeat(200)}`);
  const { loadState, error } = readDefinition(`${"a".repeat(200)}.service`, [{ path: "a", text }]);
  expect([loadState, error]).toEqual(["bad-setting", expect.stringContaining("specifiers add more than 32768")]);
});

test("instances of a large template stop loading further instances at 8 MiB", () => {
  const text = service(`#${"a".repeat(60_000)}`, "[Unit]", "Wants=a@%i0.service a@%i1.service");
  const table = new UnitTable(fileSet({ "a@.service": text }));
  table.load("a@0.service");
  expect(table.all().length).toBeLessThan(160);
});
