import { execFile, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { deadlineMs, eventually, program } from "@revoada/harness";
import { describe, expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { logsOf } from "./daemons.ts";
import { type Daemon, Fleet } from "./fleet.ts";
import { sharesCluster } from "./shared-cluster.ts";
import { untilReady } from "./test-node.ts";

const run = promisify(execFile);
const hasKubectl = spawnSync("kubectl", ["version", "--client"]).status === 0;
let folder: string;
let fleet: Fleet;

async function kubectl(line: string): Promise<string> {
  const env = { ...process.env, KUBECONFIG: join(folder, "kubeconfig"), HOME: folder };
  return (await run("kubectl", line.split(" "), { env, timeout: deadlineMs })).stdout.trim();
}

async function cli(command: string, ...words: string[]): Promise<string> {
  const { out, err } = await revoada(command, "--data-dir", fleet.founder.directory, ...words);
  return out + err;
}

/** Polls a command until its output contains `text`. */
function untilOutput(text: string, command: () => Promise<string>): Promise<string> {
  return eventually(async () => {
    const output = await command();
    expect(output).toContain(text);
    return output;
  });
}

function file(object: object): string {
  const path = join(folder, "manifest.json");
  writeFileSync(path, JSON.stringify(object));
  return path;
}

const shell = (script: string, fields = {}) => ({
  containers: [{ name: "main", command: ["sh", "-c", script], ...fields }],
});
const pod = (name: string, spec: object) => ({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec });

function workload(kind: string, name: string, spec: object): object {
  const labels = { app: name };
  return {
    apiVersion: "apps/v1",
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}

describe.skipIf(!hasKubectl)("three nodes that run processes", () => {
  sharesCluster({
    start: async () => {
      folder = mkdtempSync(join(tmpdir(), "revoada-workloads-"));
      const face = ["--face", "kubernetes?listen=127.0.0.1:0"];
      fleet = new Fleet({
        directory: folder,
        size: 3,
        extraArguments: ["--processes", "own-user"],
        hostOf: (index) => ({ program, detached: false, extraArguments: index === 0 ? face : [] }),
      });
      await fleet.form();
      await untilReady(...fleet.daemons);
      writeFileSync(join(folder, "kubeconfig"), await cli("kubeconfig"));
    },
    logs: () => logsOf(fleet),
    stop: async () => {
      await fleet[Symbol.asyncDispose]();
      rmSync(folder, { recursive: true });
    },
  });

  test("kubectl scales, updates and rolls back a Deployment", async () => {
    const spec = shell("exec sleep 600", { env: [{ name: "VERSION", value: "one" }] });
    await kubectl(`apply -f ${file(workload("Deployment", "web", spec))}`);
    await kubectl("scale deployment/web --replicas=3");
    await kubectl("rollout status deployment/web");
    expect((await kubectl("get pods -o wide")).match(/Running.*node-\d/g)).toHaveLength(3);
    await kubectl("set env deployment/web VERSION=two");
    await kubectl("rollout status deployment/web");
    await kubectl("rollout undo deployment/web");
    await kubectl("rollout status deployment/web");
    // kubectl may pick a pod that is still terminating.
    expect(await untilOutput("one", () => kubectl("exec deployment/web -- printenv VERSION"))).toBe("one");
    expect(await kubectl("events --for deployment/web")).toContain("ScalingReplicaSet");
    await kubectl("delete deployment/web --cascade=foreground");
    expect(await kubectl("get pods -o name")).toBe("");
  });

  test("a program keeps its pid and every log line across a restart of its daemon", async () => {
    const done = join(folder, "done");
    const script = `i=0; until [ -e ${done} ]; do echo $$$$ $i; i=$((i+1)); sleep 0.1; done`;
    await cli("apply", "-f", file(pod("counter", { ...shell(script), nodeName: "node-2", restartPolicy: "Never" })));
    await kubectl("wait --for=condition=Ready pod/counter");
    const daemon = fleet.daemons[1] as Daemon;
    await daemon.stop();
    await fleet.restart(daemon);
    const [pid] = (await untilOutput(" 0\n", () => cli("logs", "counter"))).split(" ");
    const following = kubectl("logs -f counter");
    await cli("exec", "counter", "--", "touch", done);
    const lines = (await following).split("\n");
    expect(lines).toEqual(lines.map((_, index) => `${pid} ${index}`));
    await untilOutput("Completed", () => cli("get", "pods"));
  });

  test.for([
    ["typo", shell("exec sleep 600", { arg: [] }), 'unknown field "spec.containers[0].arg"'],
    ["policy", { ...shell("true"), restartPolicy: "Sometimes" }, "expected one of Always, OnFailure, Never"],
    [
      "image",
      { containers: [{ name: "main", image: "registry.invalid/app" }], runtimeClassName: "process" },
      "install containerd",
    ],
    ["huge", shell("true", { resources: { requests: { cpu: "9999" } } }), "3 Insufficient cpu"],
  ] as const)("kubectl describe explains the bad pod %s", async ([name, spec, text]) => {
    await cli("apply", "--allow-invalid", "-f", file(pod(name, spec)));
    expect(await untilOutput(text, () => kubectl(`describe pod ${name}`))).toContain("Warning");
  });

  test("1 GB of output leaves a bounded log that ends with the last line", async () => {
    const script = `yes ${"x".repeat(999)} | head -n 1000000; echo end`;
    await kubectl(`apply -f ${file(pod("flood", { ...shell(script), nodeName: "node-1", restartPolicy: "Never" }))}`);
    await kubectl("wait --for=jsonpath={.status.phase}=Succeeded pod/flood --timeout=80s");
    expect(await kubectl("logs flood --tail=1")).toBe("end");
    await untilOutput("LogsDropped", () => kubectl("describe pod flood"));
    const { stdout } = await run("du", ["-sm", join(fleet.founder.directory, "pods")]);
    expect(Number.parseInt(stdout, 10)).toBeLessThan(35);
  });

  test("a force-deleted singleton of an unreachable node says what its replacement waits for", async () => {
    const daemon = fleet.daemons[2] as Daemon;
    await kubectl("cordon node-1 node-2");
    await kubectl(`apply -f ${file(workload("StatefulSet", "db", shell("exec sleep 600")))}`);
    await kubectl("rollout status statefulset/db");
    await kubectl("uncordon node-1 node-2");
    await daemon.stop();
    await kubectl("delete pod db-0 --force --wait=false");
    const waiting = "may still run: waiting for node node-3 until its session ends at";
    await untilOutput(waiting, () => kubectl("describe pod db-0"));
    expect(await cli("get", "pods")).toContain(waiting);
    await fleet.restart(daemon);
    await kubectl("wait --for=condition=Ready pod/db-0 --timeout=60s");
  });

  test("a static pod starts without a quorum and is mirrored once there is one", async () => {
    for (const daemon of fleet.daemons) await daemon.cutPower();
    const manifests = join(fleet.founder.directory, "manifests");
    const starts = join(folder, "starts");
    mkdirSync(manifests);
    writeFileSync(
      join(manifests, "boot.json"),
      JSON.stringify(pod("boot", shell(`echo started >> ${starts}; exec sleep 600`))),
    );
    await fleet.restart(fleet.founder);
    await untilOutput("started", async () => readFileSync(starts, "utf8"));
    await fleet.restart(fleet.daemons[1] as Daemon);
    await expect.poll(() => cli("get", "pods")).toMatch(/boot-node-1.*Running/);
    expect(readFileSync(starts, "utf8")).toBe("started\n");
  });
});
