import { execFileSync, spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupSummary } from "@revoada/backup";
import { expect, onTestFinished, test, vi } from "vitest";
import { revoada } from "./cli.ts";
import { solo } from "./daemons.ts";
import { DatabaseCluster, type Machine } from "./database-cluster.ts";
import { untilAllActive, untilReady } from "./test-node.ts";

const canRun = process.getuid?.() === 0 && spawnSync("restic", ["version"]).status === 0;
if (!canRun) process.stderr.write("SKIPPED: backups need root and restic\n");

const password = "correct-horse-battery";
const shell = (script: string, cwd: string): string => execFileSync("sh", ["-ec", script], { cwd, encoding: "utf8" });

/** Daemons whose tar and restic can be held at their start. */
class Site extends DatabaseCluster {
  readonly repository = `--repository ${this.folder}/repository --password-file ${this.folder}/password`;

  constructor() {
    super();
    const { folder } = this;
    writeFileSync(join(folder, "password"), `\uFEFF${password}\r\n`);
    mkdirSync(join(folder, "bin"));
    for (const name of ["tar", "restic"]) {
      const script = `#!/bin/sh
        echo "$*" >>${folder}/arguments
        while echo "$*" | grep -qf ${folder}/hold 2>/dev/null; do touch ${folder}/held; sleep 0.1; done
        kill -0 $PPID && exec ${shell(`command -v ${name}`, "/").trim()} "$@"`;
      writeFileSync(join(folder, "bin", name), script, { mode: 0o755 });
    }
    vi.stubEnv("PATH", `${folder}/bin:${process.env["PATH"]}`);
    onTestFinished(() => void vi.unstubAllEnvs());
  }

  /** Runs `meanwhile` while the program with these arguments, which `command` leads to, is held. */
  async holding<T>(words: string, command: () => Promise<T>, meanwhile: () => Promise<unknown>): Promise<T> {
    rmSync(join(this.folder, "held"), { force: true });
    writeFileSync(join(this.folder, "hold"), words);
    const hold = async (): Promise<void> => {
      await expect.poll(() => existsSync(join(this.folder, "held"))).toBe(true);
      await meanwhile();
      rmSync(join(this.folder, "hold"));
    };
    return (await Promise.all([command(), hold()]))[0];
  }

  withoutTar<T>(command: () => Promise<T>): Promise<T> {
    const tar = join(this.folder, "bin/tar");
    const working = readFileSync(tar);
    writeFileSync(tar, "#!/bin/sh\nexit 2");
    return command().finally(() => writeFileSync(tar, working));
  }

  /** A program that appends to `ticks` in its volume, and that one failed probe would restart. */
  async runTicker(master: Machine, node: string, annotations: object = {}): Promise<void> {
    const container = {
      name: "main",
      command: ["sh", "-c", "echo >>/data/starts; while :; do echo >>/data/ticks; sleep 0.1; done"],
      livenessProbe: { exec: { command: ["true"] }, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 1 },
      volumeMounts: [{ name: "data", mountPath: "/data" }],
    };
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
    const spec = { nodeSelector: { "kubernetes.io/hostname": node }, containers: [container], volumes };
    const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    const items = [
      { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data" }, spec: claim },
      { apiVersion: "v1", kind: "Pod", metadata: { name: "ticker", annotations }, spec },
    ];
    writeFileSync(join(this.folder, "ticker.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    await master.run(`apply -f ${this.folder}/ticker.json`);
    await expect.poll(async () => (await master.run("get pod ticker")).out).toContain("Running");
  }

  async node(name: string): Promise<Machine> {
    const machine = await this.machine(name);
    machine.configure({ name, faces: undefined });
    return machine;
  }
}

async function volumeOf(master: Machine): Promise<string> {
  return /"path": "(.*)"/.exec((await master.run("get persistentvolumes -o json")).out)?.[1] ?? "none";
}

const ticksIn = (volume: string): number => statSync(join(volume, "ticks")).size;
const untilTicks = (volume: string) => expect.poll(() => ticksIn(volume)).toBeGreaterThan(ticksIn(volume));

async function listed(master: Machine): Promise<readonly BackupSummary[]> {
  return JSON.parse((await master.run("backup list -o json")).out).backups;
}

const oddFiles = `mkdir odd; cd odd; head -c 3000000 /dev/urandom >owned; chown 1234:5678 owned; chmod 4750 owned
  ln owned hard; ln -s /nowhere soft; mkfifo pipe; truncate -s 1G sparse; echo end >>sparse; chmod 1707 . ..`;
const describeOddFiles = "cd odd; sync sparse; stat -c '%N %a %u:%g %h %s %b %y' *; stat -c %a . ..; cksum owned";

async function threeMastersAndWorker(site: Site) {
  const a = await site.node("a");
  const b = await site.node("b");
  const c = await site.node("c");
  const worker = await site.node("w");
  await a.up("--bootstrap");
  await Promise.all([site.join(b, a), site.join(c, a)]);
  await untilReady(a, b, c);
  await worker.up("--join", JSON.parse((await a.run("token create --role worker -o json")).out).token);
  return { a, b, c, worker };
}

test.skipIf(!canRun)(
  "a worker's volume is copied frozen and restored alone, and masters share the schedule",
  async () => {
    const site = new Site();
    const { a, b, c, worker } = await threeMastersAndWorker(site);
    await Promise.all([
      site.runTicker(a, "w"),
      b.run(`backup configure ${site.repository} --keep-last 1 --keep-daily 0 --keep-weekly 0`),
    ]);
    const volume = await volumeOf(a);
    const files = shell(`(${oddFiles}); ${describeOddFiles}`, volume);

    // With no room for a local copy, the volume is frozen during its upload.
    writeFileSync(join(site.folder, "bin/du"), `#!/bin/sh\necho ${2 ** 40}`, { mode: 0o755 });
    const whileFrozen = async (): Promise<void> => {
      const ticks = ticksIn(volume);
      const { uptimeMs } = await worker.status();
      expect((await b.run("backup create", 6)).err).toContain("a backup on a is running");
      await worker.until((status) => status.uptimeMs > uptimeMs + 6_500);
      expect(ticksIn(volume)).toBe(ticks);
    };
    expect((await site.holding("--create.*claims", () => c.run("backup create"), whileFrozen)).err).toContain(
      "default/data",
    );
    await untilTicks(volume);
    expect(readFileSync(join(volume, "starts"), "utf8")).toBe("\n");
    expect((await worker.run("backup list", 1)).err).toContain("RESTRICTED");

    const cancel = async (): Promise<void> => {
      expect((await b.run("backup cancel")).out).toBe("cancelled the backup on a\n");
      await untilTicks(volume);
    };
    expect((await site.holding("--create.*claims", () => c.run("backup create", 1), cancel)).err).toContain(
      "CANCELLED",
    );
    expect((await site.withoutTar(() => c.run("backup status", 1))).out).toContain("cannot copy the volumes of w: tar");
    await c.run("backup status");
    await c.run("backup verify");

    const killWorker = () => worker.daemon.kill().then(() => untilTicks(volume));
    expect((await site.holding("--create.*claims", () => a.run("backup create", 1), killWorker)).err).toContain(
      "is partial",
    );
    const backups = await listed(a);
    expect(backups.map(({ state }) => state)).toEqual(["whole", "partial"]);
    expect((await c.run(`backup delete ${backups[1]?.id}`, 1)).err).toMatch(/last whole one is then[^]*--yes/);
    expect((await c.run(`backup delete ${backups[1]?.id} --yes`)).out).toContain("deleted backup");
    expect((await c.run("health", 1)).out).toContain("lacks volume default/data");
    const { admin } = await c.until(({ backup }) => backup?.isFailed === true);
    expect(await (await fetch(`http://${admin}/metrics`)).text()).toContain("revoada_backup_failed 1");

    await worker.up();
    await untilAllActive(a, b, c, worker);
    rmSync(join(volume, "odd"), { recursive: true });
    await a.run("backup restore latest --claim data --replace --yes");
    expect(shell(describeOddFiles, await volumeOf(a)), "lost write").toBe(files);
    await untilTicks(await volumeOf(a));

    const before = (await b.status()).backup?.success?.id;
    await site.holding(
      "manifest.json",
      () => revoada("backup", "configure", "--schedule", "@every 1s", "--data-dir", b.directory),
      () => a.daemon.kill(),
    );
    await b.until(({ backup }) => backup?.success?.id !== before);
    await b.run("backup configure --schedule off");
    await b.until(({ backup }) => backup?.running === undefined && backup?.problem === undefined);
    expect(await listed(b)).toMatchObject([{ state: "whole" }]);
    expect(shell(`grep -rlF --exclude=sparse -D skip ${password} . || true`, site.folder)).toBe("./password\n");
  },
);

test.skipIf(!canRun)("a restore changes nothing until it has read all, and can be repeated", async () => {
  const site = new Site();
  const a = await site.node("a");
  await a.up(...solo);
  await untilReady(a);
  const hooks = {
    "revoada.dev/backup-before": "cp /data/source /data/dump",
    "revoada.dev/backup-after": '["rm", "-f", "/data/dump"]',
  };
  await Promise.all([site.runTicker(a, "a", hooks), a.run(`backup configure ${site.repository}`)]);
  const volume = await volumeOf(a);
  const locks = () => readdirSync(join(site.folder, "repository/locks")).filter((name) => name.length === 64);
  const flags = ["--no-cache", "--repo=repository", "--password-file=password"];
  const other = spawn("restic", ["backup", "--stdin", ...flags], { cwd: site.folder });
  await expect.poll(locks).toHaveLength(1);
  other.kill("SIGKILL");
  expect((await a.run("backup create", 1)).err).toMatch(/backup-before of pod default\/ticker failed.*No such file/);
  shell("head -c 3000000 /dev/urandom >source; chmod 644 source", volume);
  await a.run("credential create --user anna");
  expect((await a.run("backup create")).out).toMatch(/frozen for .* after a hook/);
  expect(existsSync(join(volume, "dump"))).toBe(false);
  expect(locks()).toEqual([]);
  await a.run("credential revoke --user anna");
  const credentials = (await a.run("credential list -o json")).out;

  writeFileSync(join(site.folder, "password"), "wrong");
  expect((await a.run(`backup restore latest --replace --yes ${site.repository}`, 2)).err).toContain(
    "BACKUP_WRONG_PASSWORD",
  );
  expect((await a.run("backup restore latest", 1)).err).toContain("--replace");
  const pack = join(site.folder, shell("ls -S repository/data/*/* | head -1", site.folder).trim());
  const intact = readFileSync(pack);
  writeFileSync(pack, Buffer.from(intact).fill(0, 2_000_000, 2_000_016));
  for (const { err } of await Promise.all([
    a.run("backup verify", 1),
    a.run("backup restore latest --replace --yes", 1),
  ]))
    expect(err).toContain("BACKUP_DAMAGED");
  expect(readdirSync(join(volume, ".."))).toHaveLength(1);
  expect((await a.run("backup restore latest --replace --yes --skip default/data")).out).toContain("it was skipped");
  await untilTicks(volume);
  writeFileSync(pack, intact);

  await site.holding(
    "--extract",
    () => a.run("backup restore latest --replace --yes", 3),
    () => a.daemon.kill(),
  );
  await a.up();
  await untilReady(a);
  expect(await volumeOf(a)).toBe(volume);
  expect((await a.run("backup restore latest --replace --yes")).out).toContain(`stays in ${volume}`);
  const restored = await volumeOf(a);
  expect(readFileSync(join(restored, "dump")).equals(readFileSync(join(volume, "source"))), "lost write").toBe(true);
  await untilTicks(restored);
  expect(readdirSync(join(volume, ".."))).toHaveLength(2);
  expect((await a.run("credential list -o json")).out).toBe(credentials);
});
