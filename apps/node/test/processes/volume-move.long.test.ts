import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { VolumeLine } from "@revoada/pod-host/internal/client";
import { expect, onTestFinished, test, vi } from "vitest";
import { revoada, spawnRevoada } from "./cli.ts";
import { canRunDatabase, DatabaseCluster, type Machine } from "./database-cluster.ts";
import { untilAllActive } from "./test-node.ts";

const claim = (name: string) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name, namespace: "default" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
});

/** A pod that notes its starts and stops in the claim `data`. */
function writer(name: string, ...claims: readonly string[]) {
  const note = (what: string) => `echo ${what} $NODE >>/data/${name}`;
  const container = {
    name,
    command: ["sh", "-c", `trap '${note("stop")}; exit' TERM; ${note("start")}; sleep 600 & wait`],
    env: [{ name: "NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
    volumeMounts: claims.map((one) => ({ name: one, mountPath: `/${one}` })),
  };
  const volumes = claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  return { metadata: { name, namespace: "default", labels: { name } }, spec: { containers: [container], volumes } };
}

/** Lets a test run a script in place of the tar that unpacks. `$into` is the new directory. */
function wrapTar(folder: string) {
  const bin = join(folder, "bin");
  const hook = join(folder, "hook");
  const reached = join(folder, "reached");
  mkdirSync(bin);
  const script = `#!/bin/sh
    PATH=\${PATH#*:}; for last; do into=\${last#*=}; done
    case "$*" in *--extract*) . ${hook};; esac
    exec tar "$@"`;
  writeFileSync(join(bin, "tar"), script, { mode: 0o755 });
  vi.stubEnv("PATH", `${bin}:${process.env["PATH"]}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const set = (text: string) => {
    rmSync(reached, { force: true });
    writeFileSync(hook, text);
  };
  return {
    set,
    pause: () => set(`touch ${reached} "$into/part"; while [ -e ${reached} ]; do sleep 0.1; done; rm "$into/part"`),
    paused: () => expect.poll(() => existsSync(reached)).toBe(true),
  };
}

const claimsOf = ({ directory }: Machine) => join(directory, "pods/volumes/claims");
const copiesOn = (machine: Machine) => (existsSync(claimsOf(machine)) ? readdirSync(claimsOf(machine)) : []);

/** Three masters and a worker. On `c`, a bare pod, a StatefulSet and a Job share the claim `data`. */
async function start() {
  const cluster = new DatabaseCluster();
  const tar = wrapTar(cluster.folder);
  const a = await cluster.machine("a");
  const b = await cluster.machine("b");
  const c = await cluster.machine("c");
  const w = await cluster.machine("w");
  for (const machine of [a, b, c, w]) machine.configure({ faces: [] });
  await a.up("--bootstrap", "--name", "a");
  await a.until(({ consensus }) => consensus.quorum);
  await Promise.all([cluster.join(b, a, "--name", "b"), cluster.join(c, a, "--name", "c")]);
  await w.up("--join", JSON.parse((await a.run("token create --role worker -o json")).out).token, "--name", "w");
  await untilAllActive(a, b, c, w);
  const apply = (...items: readonly object[]) => {
    writeFileSync(join(cluster.folder, "items.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    return a.run(`apply -f ${cluster.folder}/items.json`);
  };
  const list = async () => JSON.parse((await a.run("volume ls --json")).out).volumes as VolumeLine[];
  const bare = writer("bare", "data", "logs");
  const set = writer("set", "data");
  const job = writer("job", "data");
  await apply(claim("data"), claim("logs"), claim("unused"));
  await apply({ apiVersion: "v1", kind: "Pod", ...bare, spec: { ...bare.spec, nodeName: "c" } });
  await expect.poll(list).toMatchObject([{ state: "bound" }, { state: "bound" }, { state: "pending" }]);
  const template = { spec: { ...job.spec, restartPolicy: "Never" } };
  await apply(
    {
      apiVersion: "apps/v1",
      kind: "StatefulSet",
      ...set,
      spec: { selector: { matchLabels: { name: "set" } }, template: set },
    },
    { apiVersion: "batch/v1", kind: "Job", ...job, spec: { backoffLimit: 0, template } },
  );
  let history = "";
  /** Each pod has stopped in order and started once more, and nothing that it wrote is lost. */
  const expectRestartOn = async ({ name }: Machine) => {
    const notes = async () => {
      const [{ path = "", node } = {}] = await list();
      return [node, ...["bare", "set", "job"].map((pod) => readFileSync(join(path, pod), "utf8"))];
    };
    history += `start ${name}\n`;
    await expect.poll(notes, { message: "lost write" }).toEqual([name, history, history, history]);
    history += `stop ${name}\n`;
    await expect.poll(() => [a, b, c, w].flatMap(copiesOn)).toHaveLength(2);
  };
  await expectRestartOn(c);
  // More than the transport buffers, so that the source takes part until the end.
  execFileSync("sh", ["-c", "head -c 40M /dev/urandom >large"], { cwd: (await list())[0]?.path ?? "/nowhere" });
  return { a, b, c, w, tar, expectRestartOn };
}

async function failedCopies({ a, c, w, tar, expectRestartOn }: Awaited<ReturnType<typeof start>>) {
  expect((await a.run("volume move nothing --to w", 4)).err).toContain("no claim default/nothing");
  expect((await a.run("volume move data --to nowhere", 4)).err).toContain("nowhere");
  expect((await a.run("volume move unused --to w", 1)).err).toContain("has no data yet");
  expect((await w.run("volume move data --to w", 1)).err).toContain("move volumes");
  expect((await a.run("volume move data --to c")).out).toBe("default/data is already on c\n");

  tar.set(`exec unshare -m sh -c 'mount -t tmpfs -o size=1m small "$0" && exec tar "$@"' "$into" "$@"`);
  expect((await a.run("volume move data --to w", 1)).err).toMatch(/VOLUME_COPY_FAILED.*large.*stays on node c/);
  await expectRestartOn(c);
  tar.set('tar "$@"; chmod +x "$into/large"; exit');
  expect((await a.run("volume move data --to w", 1)).err).toContain("differs from the source");
  await expectRestartOn(c);

  tar.pause();
  const client = spawnRevoada("pipe", "volume", "move", "data", "--to", "w", "--data-dir", a.directory);
  await tar.paused();
  // A size that is not measured within 3 s is left out.
  await expect
    .poll(async () => (await a.run("volume ls")).out)
    .toMatch(/default\/data +local +c +1.0 GiB +40.\d MiB .* moving to node w/);
  await c.run("volume move logs --to b", 6);
  client.kill("SIGKILL");
  await expectRestartOn(c);
}

test.skipIf(!canRunDatabase)("a volume stays in use through failed moves, then moves with its pods", async () => {
  const started = await start();
  const { a, b, c, w, tar, expectRestartOn } = started;
  await failedCopies(started);
  // The founder leads, and runs the move.
  for (const victim of [w, c, a]) {
    tar.pause();
    const move = revoada("volume", "move", "data", "--to", "w", "--data-dir", a.directory);
    await tar.paused();
    await victim.daemon.kill();
    tar.set("");
    expect((await move).err).toContain(victim === a ? "CONTROL_CLOSED" : "VOLUME_INTERRUPTED");
    await victim.up();
    await untilAllActive(a, b, c, w);
    await expectRestartOn(c);
  }
  expect((await c.run("volume move data --to w")).out).toMatch(/data moved from c to w.*\n.*logs moved from c to w/);
  await expectRestartOn(w);
  for (const target of [b, w]) {
    await b.run(`volume move default/logs --to ${target.name}`);
    await expectRestartOn(target);
  }
  expect((await w.run("leave --yes")).err).toContain("revoada volume move default/data default/logs --to NODE");
});
