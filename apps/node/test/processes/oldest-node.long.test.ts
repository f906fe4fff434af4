import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, globSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Machine, testImage, whyNoContainers } from "@revoada/harness/machines";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { logsOn } from "./container-cluster.ts";
import { watchLogs } from "./logs.ts";

const app = join(import.meta.dirname, "../..");
const packages = join(app, "../../packages");
const version = spawnSync("oldest-node", ["--version"], { encoding: "utf8" });
const obstacle = whyNoContainers() ?? (version.error && "needs the command oldest-node, which .ci/install provides");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the test on the oldest Node ${obstacle}\n`);

interface Manifest {
  readonly private?: boolean;
  readonly engines: { readonly node: string };
  readonly exports: Readonly<Record<string, string | { readonly default: string }>>;
}

const published = [
  app,
  ...globSync("{*,*/*}/package.json", { cwd: packages }).map((file) => join(packages, file, "..")),
]
  .map((folder) => ({ folder, ...(JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as Manifest) }))
  .filter((manifest) => manifest.private !== true);

/** Programs of every kind. Each writes its name into the directory `out`, through the feature that it stands for. */
function files(out: string): Record<string, string> {
  const pod = (name: string, image: object) =>
    JSON.stringify({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name },
      spec: {
        volumes: [{ name: "out", hostPath: { path: out } }],
        containers: [
          {
            ...image,
            name: "main",
            command: ["sh", "-c", `touch /revoada-out/${name}; sleep 999`],
            volumeMounts: [{ name: "out", mountPath: "/revoada-out" }],
          },
        ],
      },
    });
  return {
    "container.json": pod("container", { image: testImage }),
    "process.json": pod("process", {}),
    "job.nomad.hcl": `job "template" {
      group "g" {
        task "t" {
          driver = "raw_exec"
          config {
            command = "/bin/sh"
            args    = ["local/script"]
          }
          template {
            data        = "touch ${out}/template; sleep 999"
            destination = "local/script"
          }
        }
      }
    }`,
    "unit.service": `[Service]\nExecStart=/bin/sh -c "touch ${out}/unit; sleep 999"\n`,
    "program.conf": `[program:program]\ncommand=/bin/sh -c "touch ${out}/program; sleep 999"\n`,
  };
}

describe.skipIf(obstacle !== undefined)("the compiled packages on the oldest Node", () => {
  beforeAll(() => {
    const projects = published.map(({ folder }) => join(folder, "tsconfig.src.json"));
    execFileSync(process.execPath, [join(app, "../../node_modules/typescript/bin/tsc"), "-b", ...projects], {
      stdio: "inherit",
    });
  });

  test("that Node is the first that every package admits", () => {
    const oldest = `>=${version.stdout.trim().replace(/^v(\d+)\.0\.0$/, "$1")}`;
    expect(new Set(published.map(({ engines }) => engines.node))).toEqual(new Set([oldest]));
  });

  test("every entry point loads", () => {
    const entries = published.flatMap(({ folder, exports }) =>
      Object.values(exports).flatMap((target) => (typeof target === "string" ? [] : [join(folder, target.default)])),
    );
    const script = "for (const entry of process.argv.slice(1)) await import(entry)";
    const done = spawnSync("oldest-node", ["--input-type=module", "--eval", script, ...entries], { encoding: "utf8" });
    expect(done).toMatchObject({ status: 0, stderr: "" });
  });

  test("a node runs a container, a process with a volume, a Nomad template, a unit and a supervisor program", async () => {
    const directory = mkdtempSync(join(tmpdir(), "revoada-oldest-"));
    await using machine = new Machine(directory);
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    watchLogs(() => logsOn({ node: machine }));
    await machine.powerOn();
    await machine.run("sh", "-ec", "ip link add eth0 up type bridge; ip address add 192.0.2.1/24 dev eth0");
    await machine.startContainerd();

    const revoada = ["env", `REVOADA_DATA_DIR=${machine.dataDirectory}`, "oldest-node", join(app, "dist/main.js")];
    const flags = `--bootstrap --topology solo --strategy solo --listen 192.0.2.1:7400 --processes own-user --resolv-conf /dev/null`;
    const faces = ["kubernetes", "nomad", "systemd", "supervisor"].flatMap((face) => ["--face", face]);
    await machine.startService("revoada", [
      ...revoada,
      "up",
      ...flags.split(" "),
      "--containers",
      machine.socket,
      ...faces,
    ]);
    await machine.run(...revoada, "wait");

    const out = join(directory, "out");
    mkdirSync(out);
    for (const [name, text] of Object.entries(files(out))) {
      writeFileSync(join(directory, name), text);
      await machine.run(...revoada, "apply", "-f", join(directory, name));
    }
    await machine.run(...revoada, "systemctl", "start", "unit");
    await expect
      .poll(() => readdirSync(out).toSorted())
      .toEqual(["container", "process", "program", "template", "unit"]);
  });
});
