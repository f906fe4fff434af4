/** Records the data directory of a release, with that release's own daemon and commands. `../testdata/stored/README.md` tells how to run it. */
import assert from "node:assert";
import { execFile, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { eventually } from "@revoada/harness";
import { archives, daemonFlags, mountPoint, type StoredNode } from "./stored-node.ts";
import { survey } from "./survey.ts";
import { writeEverything } from "./writes.ts";

const [release = "", checkout = ""] = process.argv.slice(2);
const tree = resolve(checkout);
const dataDir = join(mountPoint, "data");
/** More than the second half writes, so that the log keeps all of it. */
const snapshotIntervalEntries = 150;

// In namespaces, the daemon reaches nothing, and learns no name, address or path of this machine.
if (process.pid !== 1) {
  const prepare = `hostname stored; ip link set lo up; mount -t tmpfs stored ${mountPoint}; cd ${mountPoint}; exec "$@"`;
  const namespaces = ["--mount", "--net", "--uts", "--pid", "--mount-proc", "--kill-child"];
  const again = [process.execPath, "--conditions=@revoada/source", import.meta.filename, release, tree];
  process.exit(
    spawnSync("unshare", [...namespaces, "sh", "-ec", prepare, "sh", ...again], { stdio: "inherit" }).status ?? 1,
  );
}

const load = (path: string) => import(join(tree, "apps/node", path));
const { runCli } = await load("src/cli/run.ts");
const { commands } = await load("src/cli/commands.ts");
const { connectNode } = await load("src/client.ts");
const { prescribedSolo } = await load("node_modules/@revoada/fabric/src/index.ts");
const { captureIo } = await load("test/helpers.ts");

async function revoada(line: string): Promise<string> {
  const io = captureIo({ workingDirectory: mountPoint, environment: { PATH: process.env["PATH"] } });
  const code = await runCli([...line.split(" "), "--data-dir", dataDir], commands, io);
  // A report exits with 1 if it has bad news.
  if (code !== 0 && !io.out().startsWith("{")) throw new Error(`revoada ${line}: ${io.out()}${io.err()}`);
  return io.out();
}

const etcdctl = async (line: string): Promise<string> => (await promisify(execFile)("etcdctl", line.split(" "))).stdout;

/** Runs the daemon during `work`, and ends it with `signal`. */
async function withDaemon(flags: readonly string[], signal: NodeJS.Signals, work: (node: StoredNode) => Promise<void>) {
  const main = ["--conditions=@revoada/source", join(tree, "apps/node/src/main.ts")];
  const words = ["up", "--data-dir", dataDir, "--log-level", "error", ...daemonFlags(release), ...flags];
  const daemon = spawn(process.execPath, [...main, ...words], { stdio: ["ignore", "ignore", "inherit"] });
  await eventually(() => revoada("lease list"));
  await using client = await connectNode(dataDir);
  await work({ release, client, revoada, etcdctl });
  daemon.kill(signal);
  await once(daemon, "exit");
}

const solo = prescribedSolo();
const strategy = { ...solo, consensus: { ...solo.consensus, snapshotIntervalEntries } };
writeFileSync("strategy.json", JSON.stringify(strategy));
const founding = ["--bootstrap", "--topology", "solo", "--strategy", "strategy.json", "--zone", "attic"];
await withDaemon(founding, "SIGTERM", async (node) => {
  await writeEverything(node, "stored");
  await revoada("snapshot save saved.rvds");
  // Enough entries for a snapshot, behind which the log is compacted.
  for (let count = 0; count < 2 * snapshotIntervalEntries; count += 1) {
    const body = Buffer.from(
      `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"counter"},"data":{"count":"${count}"}}`,
    );
    await node.client.face.apply({ format: "json", body });
  }
});
cpSync("data/store", "store", { recursive: true });
await withDaemon([], "SIGKILL", async (node) => {
  await writeEverything(node, "logged");
  // It adds blocks to the chain.
  await node.client.switchTo({ strategy: { ...strategy, name: "renamed" } });
  await eventually(async () => assert((await node.client.chainShow()).blocks.length > 1));
  writeFileSync("survey.json", JSON.stringify(await survey(node), undefined, 2));
});
// As after a power cut, the second half is only in the log.
rmSync("data/store", { recursive: true });
cpSync("store", "data/store", { recursive: true });
process.stdout.write(await revoada("wal inspect"));

const madeAtEachStart = ["ballast", "control*", "lock", "lock.*", "backup-work"].map((name) => `--exclude=${name}`);
const leak = spawnSync("grep", ["-rlF", "-e", tree, "-e", process.execPath, "."], { encoding: "utf8" }).stdout;
if (leak !== "") throw new Error(`these files have a path of this machine:\n${leak}`);
const contents = ["data", "backups", "saved.rvds", "token", "survey.json"].filter((name) => existsSync(name));
const flags = ["--sparse", "--sort=name", ...madeAtEachStart];
execFileSync("tar", ["-czf", join(archives, `${release}.tar.gz`), ...flags, ...contents]);
