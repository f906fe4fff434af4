import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { AgentFrame, RunPod, RunSpec, RunStatus } from "@revoada/fabric";
import { type PodRuntimeFixture, realTime } from "@revoada/fabric/contract/pod-runtime";
import { systemClock } from "@revoada/fabric/node";
import { Machine, testImage } from "@revoada/harness/machines";
import { type CriRuntime, criRuntime, type CriRuntimeOptions } from "@revoada/runtime-cri";
import { readIfPresent } from "@revoada/runtime-cri/internal/testing";

export const pod: RunPod = { id: "pod-1", namespace: "shop", name: "web", ports: [], hostNetwork: false };

export async function startMachine(directory: string): Promise<Machine> {
  const machine = new Machine(directory);
  const plugins = [{ type: "bridge", isGateway: true, ipam: { type: "host-local", subnet: "10.88.0.0/24" } }];
  writeFileSync(
    join(machine.cniDirectory, "test.conflist"),
    JSON.stringify({ cniVersion: "0.4.0", name: "test", plugins }),
  );
  await machine.powerOn();
  await machine.startContainerd();
  return machine;
}

export async function textOf(frames: AsyncIterable<AgentFrame>): Promise<string> {
  let text = "";
  for await (const { bytes } of frames) text += Buffer.from(bytes).toString();
  return text;
}

/** A runtime in a process that runs on the machine. */
export class Fixture implements PodRuntimeFixture {
  readonly time = realTime(systemClock(), 60_000);
  readonly machine: Machine;
  #runtime: CriRuntime | undefined;

  constructor(directory: string) {
    this.machine = new Machine(directory);
  }

  get runtime(): CriRuntime {
    return this.#runtime as CriRuntime;
  }

  async reopen(options: Partial<CriRuntimeOptions> = {}): Promise<CriRuntime> {
    await this.#runtime?.[Symbol.asyncDispose]();
    const { socket, runtimeDirectory: directory } = this.machine;
    this.#runtime = await criRuntime({ socket, directory, address: "127.0.0.1", logRoot: "/var/log", ...options });
    return this.#runtime;
  }

  shell(name: string, script: string): RunSpec {
    const command = ["sh", "-c", script];
    return {
      name,
      run: 0,
      image: testImage,
      command,
      args: [],
      environment: {},
      limits: {},
      mounts: [],
      stdin: false,
      exclusive: false,
    };
  }

  echo(name: string): RunSpec {
    return this.shell(
      name,
      'nc -ll -p "$PORT" -e cat & until netstat -ltn | grep -q LISTEN; do :; done; echo listening; wait',
    );
  }

  pids(text: string): readonly number[] {
    return readdirSync("/proc")
      .map(Number)
      .filter((pid) => pid !== process.pid && readIfPresent(`/proc/${pid}/cmdline`).includes(text));
  }

  processes(text: string): number {
    return this.pids(text).length;
  }

  nextExit(): Promise<RunStatus | undefined> {
    return new Promise((resolve) => void this.runtime.onExit(resolve));
  }

  async start(script: string, spec: Partial<RunSpec> = {}): Promise<RunStatus> {
    await this.runtime.prepare(pod);
    return this.runtime.start(pod.id, { ...this.shell("main", script), ...spec });
  }

  /** Runs a script to its end and returns its output. */
  async output(script: string, spec: Partial<RunSpec> = {}): Promise<string> {
    const { program } = await this.start(script, spec);
    return textOf(this.runtime.logs(pod.id, program, { follow: true }, AbortSignal.timeout(60_000)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.runtime.shutdown({ graceMs: 0 });
  }
}
