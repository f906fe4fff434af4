import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { until } from "@revoada/harness";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { startNode } from "../src/daemon/daemon.ts";
import { desk, type Desk } from "./desk.ts";

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

const hasGnuTar = String(spawnSync("tar", ["--version"]).stdout).includes("GNU tar");
const releases: (() => void | Promise<void>)[] = [];
const large = "x".repeat(1_200_000);
let master: Desk;
let repository: string;

const inShop = (kind: string, name: string, rest: object) => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace: "shop" },
  ...rest,
});

const shop = [
  { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
  inShop("Secret", "login", { stringData: { WORD: "sesame" } }),
  inShop("Ledger", "large", { large }),
  inShop("PersistentVolumeClaim", "data", {
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  }),
  inShop("Pod", "db", {
    // Freezing would need root.
    metadata: { name: "db", namespace: "shop", annotations: { "revoada.dev/backup-freeze": "false" } },
    spec: {
      terminationGracePeriodSeconds: 1,
      containers: [
        {
          name: "main",
          command: ["sh", "-c", "echo $WORD $(cat /mnt/rows 2>/dev/null); exec sleep 600"],
          envFrom: [{ secretRef: { name: "login" } }],
          volumeMounts: [{ name: "data", mountPath: "/mnt" }],
        },
      ],
      volumes: [
        { name: "data", persistentVolumeClaim: { claimName: "data" } },
        { name: "tools", hostPath: { path: "/usr" } },
      ],
    },
  }),
];

async function run(line: string, on: Desk = master): Promise<string> {
  const { code, out, err } = await on.run(line);
  expect(code, `${line}: ${err}`).toBe(0);
  return out;
}

async function apply(...items: readonly object[]): Promise<void> {
  writeFileSync(join(master.folder, "list.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await run("apply -f list.json");
}

async function annotate(what: string, annotations: object): Promise<void> {
  const object = JSON.parse(await run(`get ${what} -o json`));
  await apply({
    ...object,
    metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...annotations } },
  });
}

function shows(line: string, pattern: RegExp): Promise<unknown> {
  return until(`${line} to show ${pattern}`, async () => pattern.exec((await master.run(line)).out) ?? undefined);
}

async function volume(on: Desk = master): Promise<{ name: string; path: string }> {
  const name = JSON.parse(await run("get pvc data -n shop -o json", on)).spec.volumeName;
  return { name, path: JSON.parse(await run(`get pv ${name} -o json`, on)).spec.local.path };
}

const rowsIn = ({ path }: { path: string }): string => readFileSync(join(path, "rows"), "utf8");

/** Changes the data, and returns the volume that has it. */
async function write(rows: string) {
  const present = await volume();
  writeFileSync(join(present.path, "rows"), rows);
  return present;
}

async function joinWorker(name: string): Promise<void> {
  const token = (await run("token create --role worker")).trim();
  const local = { listen: "127.0.0.1:0", adminListen: "127.0.0.1:0", logLevel: "silent", bootstrap: false } as const;
  const config = { ...local, dataDir: join(master.folder, name), name, join: token, processes: "own-user" } as const;
  const node = await startNode({ config, logger: silentLogger, signal: new AbortController().signal });
  releases.unshift(() => node.leave({ timeoutMs: 20_000 }).catch(() => node.stop()));
  await shows(`get node ${name} -o json`, /runtimeHandlers/);
}

// The tests share one cluster, and each leaves the pod running.
describe.skipIf(!hasGnuTar)("a database on a worker", () => {
  const backUp = async (rows: string): Promise<string> => {
    await write(rows);
    return run(`backup create ${repository}`);
  };
  const restore = (flags: string, on?: Desk) => run(`backup restore latest ${repository} ${flags}`, on);
  const startsOn = (rows: string) => shows("logs db -n shop", new RegExp(`^sesame ${rows}\n`));

  beforeAll(async () => {
    master = await desk({ name: "master" }, (undo) => releases.unshift(undo));
    const { folder } = master;
    mkdirSync(join(folder, "bin"));
    symlinkSync(
      join(import.meta.dirname, "../../../packages/services/backup/test/fake-restic.sh"),
      join(folder, "bin/restic"),
    );
    vi.stubEnv("PATH", `${folder}/bin:${process.env["PATH"]}`);
    writeFileSync(join(folder, "password"), "correct horse");
    repository = `--repository ${folder}/repository --password-file ${folder}/password`;
    await joinWorker("attic");
    await apply(...shop);
    await shows("logs db -n shop", /sesame/);
    await joinWorker("garage");
    await shows("get pvc data -n shop -o json", /volumeName/);
  });

  afterAll(async () => {
    for (const release of releases) await release();
    vi.unstubAllEnvs();
  });

  test("sends no archive beyond its limit", async () => {
    const { name } = await write(large);
    await annotate(`pv ${name}`, { "revoada.dev/max-archive-size": "1Mi" });
    for (const line of [`backup create ${repository}`, "volume move data -n shop --to garage"])
      expect((await master.run(line)).err).toContain("a worker may send at most 1Mi");
    await annotate(`pv ${name}`, { "revoada.dev/max-archive-size": "1Gi" });
  });

  test("moves with its volume, which an earlier snapshot does not undo", async () => {
    await write("moved");
    await run("snapshot save earlier.rvds");
    expect(await run("volume move data -n shop --to garage")).toContain("from attic to garage");
    await startsOn("moved");
    const moved = await volume();
    await run("snapshot restore --yes earlier.rvds");
    expect(await volume()).toEqual(moved);
    await startsOn("moved");
  });

  test("gets its claim back, keeps the former data, and waits on files that were not frozen", async () => {
    expect(await backUp("first")).toContain("volume tools of Pod shop/db: the hostPath /usr");
    const former = await write("later");
    const unconfirmed = await master.run(`backup restore latest --claim shop/data --replace ${repository}`);
    expect(unconfirmed.err).toMatch(/would restore backup[^]*the present data of shop\/data: [^]*NOT_CONFIRMED.*--yes/);
    const output = await restore("--claim shop/data --replace --yes");
    expect(output).toContain(`stays in ${former.path} on garage`);
    expect(output).toMatch(/^the data is back from backup [^]*^shop\/db +waiting .*copied under a running program/m);
    await shows("describe pod db -n shop", /copied under a running program/);
    rmSync(join((await volume()).path, ".revoada-unsound"));
    await startsOn("first");
    expect(rowsIn(former)).toBe("later");
  });

  test("goes back with its namespace, which leaves other objects alone", async () => {
    await backUp("second");
    const former = await write("later");
    await apply(inShop("Secret", "login", { stringData: { WORD: "changed" } }), inShop("ConfigMap", "later", {}));
    expect((await master.run(`backup restore latest -n shop ${repository}`)).err).toContain("confirm with --replace");
    expect(await restore("-n shop --replace --yes --allow-unsound")).toContain("left in place: ConfigMap shop/later");
    await startsOn("second");
    expect(rowsIn(former)).toBe("later");
  });

  test("has no pod on the former data once its namespace is restored", async () => {
    await backUp("again");
    const container = { name: "main", command: ["sh", "-c", "trap '' TERM; echo ready; sleep 600"] };
    await apply(inShop("Pod", "slow", { spec: { terminationGracePeriodSeconds: 1, containers: [container] } }));
    await shows("logs slow -n shop", /ready/);
    const { uid } = JSON.parse(await run("get pod slow -n shop -o json")).metadata;
    await restore("-n shop --replace --yes --allow-unsound");
    expect(await run("get pods -n shop -o json")).not.toContain(uid);
    await run("delete pod slow -n shop");
    await startsOn("again");
  });

  test("comes back after its namespace was deleted", async () => {
    await backUp("third");
    const { path } = await volume();
    await run("delete -n shop Pod/db PersistentVolumeClaim/data Secret/login Ledger/large ConfigMap/later --yes");
    await run("delete namespace shop --yes");
    await until("the deletion of the data", async () => !existsSync(path) || undefined);
    expect(JSON.parse(await restore("-n shop --allow-unsound -o json"))).toMatchObject({
      outcome: "unconfirmed",
      apps: [{ name: "shop/db", result: "ready", why: "it has no URL" }],
    });
    await startsOn("third");
  });

  test("is told when a snapshot ends its backups", async () => {
    await run("snapshot save unconfigured.rvds");
    await run(`backup configure ${repository} --schedule @yearly`);
    await run("snapshot save configured.rvds");
    expect(await run("snapshot restore --yes configured.rvds --no-wait")).not.toContain("backups were");
    expect(await run("snapshot restore --yes unconfigured.rvds --no-wait")).toMatch(
      /were "@yearly" to .*, and are now not configured/,
    );
  });

  test.for(["-n shop", "--replace"])("is restored in another cluster with %s", async (flags) => {
    await backUp("fourth");
    const other = await desk({ name: "other" });
    expect(await restore(`${flags} --no-wait`, other)).toMatch(/the hostPath \/usr[^]*not checked: --no-wait/);
    expect(rowsIn(await volume(other))).toBe("fourth");
    expect(await run("get secret login -n shop -o json", other)).toMatch(new RegExp(`sesame|${btoa("sesame")}`));
    expect((await run("get Ledger large -n shop -o json", other)).includes(large)).toBe(true);
  });
});
