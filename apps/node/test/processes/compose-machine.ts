/** One machine with containerd and a private registry, on which the tests of a file run their Compose projects side by side. */
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { program, whyMissing } from "@revoada/harness";
import { Machine, testImage, whyNoContainers } from "@revoada/harness/machines";
import { expect } from "vitest";
import { stringify } from "yaml";
import { logsOn } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

export const obstacle = whyNoContainers() ?? whyMissing("docker-compose", "kubectl", "script", "openssl");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: revoada compose ${obstacle}\n`);

export const registry = "127.0.0.1:5000";
export const job = (script: string, more: object = {}) => ({
  image: testImage,
  command: ["sh", "-c", script],
  ...more,
});
export const server = (script = ":", more: object = {}) => job(`${script}; trap exit TERM; sleep 3600 & wait`, more);

export let machine: Machine;

/** A project's directory, and a shell in it. */
export function project(name: string) {
  const directory = join(machine.directory, name);
  mkdirSync(directory);
  const variables = `PATH=$HOME/bin:$PATH REVOADA_DATA_DIR=${machine.dataDirectory} DOCKER_CONFIG=${directory}/docker`;
  const start = (script: string) => {
    const prelude = `exec 2>&1 </dev/null; cd ${directory}; export ${variables}; k() { kubectl --kubeconfig ~/admin -n ${name} "$@"; }`;
    const child = machine.spawn(["sh", "-ec", `${prelude}\n${script}`]);
    const run = { output: "", code: once(child, "close").then(([code]) => code as number) };
    child.stdout?.on("data", (text) => (run.output += text));
    return run;
  };
  const sh = async (script: string, code = 0): Promise<string> => {
    const run = start(script);
    const actual = await run.code;
    expect(actual, `${script}\n${run.output}`).toBe(code);
    return run.output;
  };
  const write = (services: object, more: object = {}): void =>
    writeFileSync(join(directory, "compose.yaml"), stringify({ services, ...more }));
  const pods = async (): Promise<Record<string, string>> => {
    const { containers } = JSON.parse(await sh(`revoada compose -p ${name} ps -o json`));
    return Object.fromEntries(containers.map(({ service, pod }: Record<string, string>) => [service, pod]));
  };
  return { start, sh, write, pods };
}

/** Starts the machine with its network and containerd, also after a power cut. */
export async function bootMachine(): Promise<void> {
  await machine.powerOn();
  const script = `ip link add eth0 up type veth peer other; ip link set other up; ip address add 192.0.2.11/24 dev eth0
    mkdir /run/containerd; ln -s ${machine.socket} /run/containerd/containerd.sock`;
  await machine.run("sh", "-ec", script);
  await machine.startContainerd();
}

/** Makes these words `revoada`, and starts the daemon with them. */
export async function startDaemon(release: readonly string[], face = "kubernetes"): Promise<void> {
  const { directory } = machine;
  writeFileSync(join(directory, "bin/revoada"), `#!/bin/sh\nexec ${release.join(" ")} "$@"`, { mode: 0o755 });
  const flags = `--bootstrap --topology solo --strategy solo --name attic --listen 192.0.2.11:7400 --face=${face}`;
  await machine.startDaemon(release, ...flags.split(" "));
}

export function sharesComposeMachine(release: readonly string[] = program, face?: string): void {
  sharesCluster({
    start: async () => {
      machine = new Machine(mkdtempSync(join(tmpdir(), "revoada-compose-")));
      const { directory } = machine;
      await bootMachine();
      const { sh } = project("bin");
      const registryProgram = join(import.meta.dirname, "programs/private-registry.ts");
      await machine.startService("registry", [process.execPath, registryProgram, directory, "5000", "anna:secret"]);
      await startDaemon(release, face);
      await sh(`${program.join(" ")} wait; revoada kubeconfig >~/admin`);
    },
    logs: () => logsOn({ attic: machine }),
    stop: async () => {
      await machine[Symbol.asyncDispose]();
      rmSync(machine.directory, { recursive: true });
    },
  });
}
