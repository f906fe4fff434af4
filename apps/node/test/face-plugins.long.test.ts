import { chownSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { FacePluginModule } from "@revoada/fabric";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { facePlugins } from "../src/face-packages.ts";
import { desk } from "./desk.ts";
import { temporaryDirectory } from "./helpers.ts";

/** Files with a name and a number of watts on each line. */
const lamps = `
const group = "example.dev";
function read({ source, text }) {
  const objects = text.trim().split("\\n").map((line) => {
    const [name, watts] = line.split(" ");
    if (watts === undefined) throw new Error("expected watts after " + name);
    return { apiVersion: group + "/v1", kind: "Lamp", metadata: { name }, spec: { watts: Number(watts) } };
  });
  return { objects, warnings: objects.length > 1 ? [source + ": several lamps"] : [] };
}
const columns = [{ name: "Watts", cell: ({ spec }) => spec.watts }, { name: "Volts", isWide: true, cell: () => 230 }];
const kinds = [{ group, kind: "Lamp", plural: "lamps", shortNames: ["lp"], isNamespaced: true, columns }];
const review = ({ value }) => ({ error: value.spec.watts > 100 ? "too bright" : undefined, warnings: [] });
const start = async () => ({ endpoints: [], async [Symbol.asyncDispose]() {} });
const podOf = ({ text }) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: text.split(" ")[0] },
  spec: { restartPolicy: "Never", containers: [{ name: "main", command: ["true"] }] },
});
export const facePlugin = ({ api = "lamps 1" }) => ({
  name: "lamps",
  triggers: [{ group }],
  async serve() {
    if (api === "") throw new Error("api is empty");
    return { manifest: { name: "lamps", api }, start };
  },
  files: [{ name: "lamps", pattern: /\\.lamps$/, load: async () => ({ read }) }],
  kinds: { group, load: async () => ({ kinds, review }) },
  boot: { pattern: /\\.lamps$/, load: async () => ({ podsOfFiles: (files) => ({ pods: files.map(podOf), warnings: [] }) }) },
});`;

/** The working directory of the node, but not of the commands. */
let directory: string;

beforeEach(() => {
  directory = temporaryDirectory();
  const cwd = vi.spyOn(process, "cwd").mockReturnValue(directory);
  return () => cwd.mockRestore();
});

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

function install(name: string, code: string, entry = "./plugin"): void {
  const manifest = { type: "module", exports: { [entry]: "./index.js" } };
  write(join(directory, "node_modules", name, "package.json"), JSON.stringify(manifest));
  write(join(directory, "node_modules", name, "index.js"), code);
}

describe("facePlugins", () => {
  test("lists the entries in order, then the other built-in faces, and each controller once", async () => {
    install("lamps", lamps);
    const nomad = { package: "@revoada/face-nomad" };
    const plugins = await facePlugins([{ package: "lamps", serve: "false" }, nomad, nomad]);
    expect(plugins.map((one) => [one.name, one.package, !!one.serve, !!one.triggers])).toEqual([
      ["lamps", "lamps", false, true],
      ["nomad", nomad.package, true, true],
      ["nomad", nomad.package, true, false],
      ["kubernetes", undefined, false, true],
      ["systemd", undefined, false, true],
      ["supervisor", undefined, false, true],
      ["etcd", undefined, false, false],
      ["ui", undefined, false, false],
    ]);
  });

  test.for([
    ["./plugin", lamps],
    [".", 'export const servedFace = ({ api }) => ({ manifest: { name: "lamps", api } });'],
  ] as const)("gives a package that exports %s a source that makes the same face", async ([entry, code]) => {
    install("lamps", code, entry);
    const { module, settings } = (await facePlugins([{ package: "lamps", api: "2" }]))[0]!.source!;
    const again = await ((await import(module)) as FacePluginModule).facePlugin(structuredClone(settings));
    expect((await again.serve?.())?.manifest).toEqual({ name: "lamps", api: "2" });
  });

  test("takes up a package that loads only at a later attempt", async () => {
    const failing = "let calls = 0; export const facePlugin = () => (++calls < 3 ? {} : make({}));";
    install("late", `${lamps.replace("export const facePlugin", "const make")} ${failing}`);
    const [plugin] = await facePlugins([{ package: "late" }]);
    await expect(plugin?.serve?.()).rejects.toThrow(
      "package late cannot be used as a face: the result of `facePlugin`: expected { name, serve() }, got",
    );
    await expect(plugin?.serve?.()).resolves.toHaveProperty("manifest.name", "lamps");
    expect(plugin).toMatchObject({ name: "lamps", triggers: [{ group: "example.dev" }] });
  });

  test.for([
    ["./plugin", "export default () => ({});", "it exports no function `facePlugin`, only `default`"],
    ["./plugin", 'export const facePlugin = () => ({ name: "a", start() {} });', "got an object with `name`, `start`"],
    [".", "export const servedFace = async () => ({});", "start(context) }, got a promise"],
  ] as const)("tells a package what was expected of %s: %s", async ([entry, code, reason]) => {
    install("wrong", code, entry);
    const [plugin] = await facePlugins([{ package: "wrong" }]);
    await expect(plugin?.serve?.()).rejects.toThrow(reason);
  });

  test("does not wait for an import that never finishes", async () => {
    install("stuck", "await new Promise(() => {});");
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const loading = facePlugins([{ package: "stuck" }]);
    vi.advanceTimersByTime(5000);
    const serving = (await loading)[0]?.serve?.();
    vi.advanceTimersByTime(5000);
    await expect(serving).rejects.toThrow("it has not loaded after 5000 ms");
  });
});

describe("a third party's plugin in the node's settings", () => {
  const faces = [{ package: "lamps" }];
  beforeEach(() => install("lamps", lamps));

  test("adds a file format and a kind to the commands", async () => {
    const { folder, run } = await desk({ faces });
    write(join(folder, "home/hall.lamps"), "door 40\nstairs 60\n");
    expect(await run("apply -f home")).toMatchObject({ code: 0, err: "warning: home/hall.lamps: several lamps\n" });
    expect((await run("get lp")).out).toBe("NAME     WATTS\ndoor     40\nstairs   60\n");
    expect((await run("get lamps -o wide")).out).toMatch(/door +40 +230/);
    expect((await run("list lp")).out).toMatch(/Lamp.example.dev +default +door/);
    expect((await run("describe lamp door")).out).toMatch(/volts:? +230/);
    expect((await run("completion fish")).out).toMatch(/native lamps hcl[^]* lamps leases /);
    expect(await run("delete -f home")).toMatchObject({ code: 0, err: "" });
    expect((await run("list lp")).out).toBe("no resources\n");
  });

  test("keeps apply from storing what its parser or its review refuses", async () => {
    const { folder, run } = await desk({ faces });
    for (const [text, format, message] of [
      ["door 40\nsun", "lamps", "input: expected watts after sun"],
      ["door 40\nsun 900", "lamps", "sun: too bright"],
      ["door 40", "lumps", "--format: expected one of yaml, json, native, lamps, hcl"],
    ] as const) {
      write(join(folder, "input"), text);
      expect(await run(`apply -f input --format ${format}`)).toMatchObject({
        code: 2,
        err: expect.stringContaining(message),
      });
    }
    expect((await run("list lp")).out).toBe("no resources\n");
    const validated = await run("config validate --face lamps?api=");
    expect(validated).toMatchObject({ code: 2, err: expect.stringContaining("--face: api is empty") });
  });

  test("runs its boot files as static pods", async () => {
    const dataDir = join(directory, "data");
    write(join(dataDir, "manifests/night.lamps"), "night 5");
    const { run } = await desk({ faces, dataDir, processes: "own-user" });
    const ended = new AbortController();
    const onOutput = (text: string): void => (text.includes("Completed") ? ended.abort() : undefined);
    const { out } = await run(`get pods -w --data-dir ${dataDir}`, { signal: ended.signal, onOutput });
    expect(out).toMatch(/^night-.*Completed/m);
  });

  test("is left out with a warning if it throws", async () => {
    install("broken", 'throw new Error("no fuse");');
    const { run } = await desk({ faces: [{ package: "broken" }, ...faces] });
    const err = "warning: package broken cannot be used as a face: no fuse\n";
    expect(await run("list lp")).toEqual({ code: 0, out: "no resources\n", err });
  });

  test.skipIf(process.geteuid?.() !== 0)("is not imported from the directory of another user's daemon", async () => {
    const { folder, run } = await desk({ faces });
    chownSync(join(folder, "data"), 65_534, 65_534);
    expect((await run("list lp")).err).toContain('unknown kind "lp"');
  });
});
