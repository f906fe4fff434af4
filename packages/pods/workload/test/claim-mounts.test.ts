import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock } from "@revoada/fabric/node";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { expect, onTestFinished, test, vi } from "vitest";
import { hostPathSource } from "../src/agent/volumes/host-path.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { volume, volumes } from "./support/storage.ts";
import { VirtualRuntime } from "./support/virtual-runtime.ts";

const obstacleOf = (pod: Pod) => pod.status?.containerStatuses?.[0]?.state?.waiting?.message;

/** An agent whose claim `data` is bound to a volume with the given spec. */
function node(specOf: (path: string) => object) {
  const directory = mkdtempSync(join(tmpdir(), "revoada-claims-"));
  const path = join(directory, "disk");
  const runtime = new VirtualRuntime("one", systemClock(), { ignoresTerm: () => false, onRun: () => undefined });
  const start = vi.spyOn(runtime, "start");
  const fixture = new AgentFixture(directory, [runtime], {
    async claimDirectory(_namespace, _name, _create, onVolume) {
      onVolume?.(volume("disk", { csi: undefined, ...specOf(path) }));
      return path;
    },
  });
  onTestFinished(async () => {
    await fixture[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true });
  });
  /** Resolves with what the pod waits for, if anything. */
  async function run(name: string, { mount = {}, securityContext = {} } = {}) {
    const volumeMounts = [{ name: "data", mountPath: "/data", ...mount }];
    const containers = [{ name: "main", command: ["db"], env: [{ name: "EMPTY", value: "" }], volumeMounts }];
    await fixture.create(name, { containers, volumes, securityContext });
    return obstacleOf(await fixture.pod(name, (pod) => isPodReady(pod) || Boolean(obstacleOf(pod))));
  }
  return { path, run, mounts: () => start.mock.lastCall?.[1].mounts };
}

test.each([
  ["Directory", false],
  ["File", false],
  ["DirectoryOrCreate", true],
])("the missing path of a hostPath volume of the type %s is created: %s", async (type, isCreated) => {
  const { path, run } = node((at) => ({ hostPath: { path: at, type } }));
  expect(await run("a")).toEqual(isCreated ? undefined : expect.stringContaining("does not exist"));
  expect(existsSync(path)).toBe(isCreated);
});

test("FileOrCreate creates no directory", () => {
  const { path } = node(() => ({}));
  expect(hostPathSource({ path: join(path, "db"), type: "FileOrCreate" }, true)).toHaveProperty("problem");
  expect(existsSync(path)).toBe(false);
});

test("a local volume with the mount option ro is read-only", async () => {
  const { run, mounts } = node((path) => ({ local: { path }, mountOptions: ["ro"] }));
  await run("a");
  expect(mounts()).toMatchObject([{ readOnly: true }]);
});

test("a second pod that names the node does not get a ReadWriteOncePod volume", async () => {
  const { run } = node((path) => ({ local: { path }, accessModes: ["ReadWriteOncePod"] }));
  expect(await run("a")).toBeUndefined();
  expect(await run("b")).toContain("used by another pod");
});

test.each(["EMPTY", "UNSET"])("a subPathExpr with the variable %s mounts nothing", async (name) => {
  const { run } = node((path) => ({ hostPath: { path } }));
  expect(await run("a", { mount: { subPathExpr: `$(${name})` } })).toContain(`missing value for ${name}`);
});

test.each([
  { kind: "local", isInUse: false, mode: 0o660 },
  { kind: "local", isInUse: true, mode: 0o600 },
  { kind: "hostPath", isInUse: false, mode: 0o600 },
])("an fsGroup changes only a local volume that is not in use: $kind, $isInUse", async ({ kind, isInUse, mode }) => {
  const { path, run } = node((at) => ({ [kind]: { path: at } }));
  mkdirSync(path);
  writeFileSync(join(path, "rows"), "", { mode: 0o600 });
  if (isInUse) await run("first");
  await run("a", { securityContext: { fsGroup: process.getgid?.() } });
  expect(statSync(join(path, "rows")).mode & 0o777).toBe(mode);
});
