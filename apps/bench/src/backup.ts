/** Memory and time of a backup and a restore as the volume grows, beside restic on the same directory. */
import { execFile } from "node:child_process";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { closely, until } from "@revoada/harness";
import { Daemons } from "./faces/daemons.ts";
import { elapsedMs, residentBytesIn } from "./host.ts";
import { TemporaryDirectory } from "./leftovers.ts";
import { packagedCommand } from "./packaged.ts";
import type { Scope } from "./scope.ts";
import { figure, markdownTable, mebibytes, ratio, words } from "./table.ts";

const sampleMs = 25;
const run = ([program = "", ...rest]: readonly string[]) => promisify(execFile)(program, rest, { timeout: 600_000 });

function readProc(pid: number | string | undefined, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return "";
  }
}

/** Runs a command. Returns its time, and the peak memory of the daemons, the command and the first daemon's restic. */
async function sampled(command: readonly string[], daemons: readonly (number | undefined)[]) {
  const running = run(command);
  const peaks: number[] = [];
  const timer = setInterval(() => {
    const children = readProc(daemons[0], `task/${daemons[0]}/children`).split(" ");
    const restic = children.find((pid) => readProc(pid, "comm") === "restic\n");
    for (const [at, pid] of [...daemons, running.child.pid, restic].entries())
      peaks[at] = Math.max(peaks[at] ?? 0, residentBytesIn(readProc(pid, "status")) || 0);
  }, sampleMs);
  const ms = await elapsedMs(() => running).finally(() => clearInterval(timer));
  return { ms, peaks, stdout: (await running).stdout };
}

function manifest(megabytes: number): string {
  const script = `head -c ${megabytes}MB /dev/urandom | split -b 10MB - /data/; sync -f /data; touch /data/done; exec sleep 3600`;
  const container = {
    name: "main",
    command: ["sh", "-c", `[ -e /data/done ] && exec sleep 3600; ${script}`],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "2Gi" } } };
  const items = [
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data" }, spec: claim },
    { apiVersion: "v1", kind: "Pod", metadata: { name: "holder" }, spec: { containers: [container], volumes } },
  ];
  return JSON.stringify({ apiVersion: "v1", kind: "List", items });
}

/** The first daemon runs restic, and the second has the volume. */
async function rowsFor(megabytes: number, folder: string): Promise<string[][]> {
  await using daemons = new Daemons(join(folder, "nodes"), (index) => [
    "--name",
    `node-${index}`,
    "--containers",
    "off",
    "--processes",
    index === 1 ? "on" : "off",
  ]);
  await daemons.form();
  const [master, holder] = daemons.fleet.daemons;
  const revoada = (line: string) => [packagedCommand(), ...line.split(" "), "--data-dir", master?.directory ?? ""];
  const restic = (line: string) =>
    `restic -q -r ${folder}/plain -p ${folder}/password --cache-dir ${folder}/cache ${line}`.split(" ");
  writeFileSync(join(folder, "password"), "benchmark");
  writeFileSync(join(folder, "pod.json"), manifest(megabytes));
  await run(revoada(`apply -f ${folder}/pod.json`));
  await run(revoada(`backup configure -r ${folder}/ours --password-file ${folder}/password`));
  await run(restic("init"));
  const claims = join(holder?.directory ?? "", "pods/volumes/claims");
  await until("the volume's data", async () => globSync(`${claims}/*/done`)[0], closely(120_000));
  const rows: string[][] = [];
  for (const [step, ours, plain] of [
    ["backup", "backup create", `backup ${claims}`],
    ["restore", "backup restore latest --replace --yes --no-wait", `restore latest --target ${folder}/restored`],
  ] as const) {
    const baseline = await sampled(restic(plain), []);
    rmSync(join(folder, "restored"), { recursive: true, force: true });
    const { ms, peaks, stdout } = await sampled(revoada(ours), [master?.pid, holder?.pid]);
    const frozen = (step === "backup" && /frozen for (.*)/.exec(stdout)?.[1]) || "–";
    const times = [`${figure(ms / 1000, 1)} s`, ratio(ms / baseline.ms), frozen];
    rows.push([`${step}, ${figure(megabytes)} MB`, ...[...peaks, baseline.peaks[0]].map(mebibytes), ...times]);
  }
  return rows;
}

export async function measure({ quick }: Scope): Promise<string> {
  const version = await run(["restic", "version"]).catch(() => undefined);
  if (version === undefined || process.getuid?.() !== 0) return "Not measured: it needs root and restic.";
  const rows: string[][] = [];
  for (const megabytes of quick ? [20] : [100, 1000]) {
    await using folder = new TemporaryDirectory("backup");
    rows.push(...(await rowsFor(megabytes, folder.path)));
  }
  const columns = ["master", "volume's node", "command", "restic", "plain restic", "time", "to plain restic", "frozen"];
  return markdownTable([words(version.stdout.split(" ", 2).join(" ")), ...columns], rows);
}
