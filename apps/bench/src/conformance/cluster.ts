import { once } from "node:events";
import { appendFileSync, copyFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { Machine } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import { runTool } from "./run-tool.ts";
import type { Suite } from "./suite.ts";
import { focusOn, type Result, Transcript } from "./transcript.ts";

const daemon = fileURLToPath(new URL("src/main.ts", import.meta.resolve("@revoada/node/package.json")));
const revoada = [process.execPath, "--conditions=@revoada/source", daemon];
const clientAddress = "192.0.2.1";
const addresses = { a: "192.0.2.11", b: "192.0.2.12" };
type NodeName = keyof typeof addresses;
const nodeNames = ["a", "b"] as const;
const startMs = 180_000;

/** Two nodes with containerd, and a machine for the suite. That machine is also their gateway, and has no route onwards. */
export class TestCluster implements AsyncDisposable {
  readonly #directory: string;
  readonly #logs: string;
  readonly #suite: Suite;
  readonly #signal: AbortSignal;
  readonly #machines: Readonly<Record<NodeName | "client", Machine>>;

  /** Its logs go to the directory `logs`, under the name of `directory`. */
  constructor(directory: string, logs: string, suite: Suite, signal: AbortSignal) {
    this.#directory = directory;
    this.#logs = join(logs, basename(directory));
    this.#suite = suite;
    this.#signal = signal;
    const machine = (name: string): Machine => new Machine(join(directory, name));
    this.#machines = { a: machine("a"), b: machine("b"), client: machine("client") };
    mkdirSync(this.#logs);
  }

  async start(): Promise<void> {
    const { a, client } = this.#machines;
    await client.powerOn();
    await client.run(
      "sh",
      "-ec",
      `ip link add hub address 02:00:00:00:00:01 up type bridge; ip address add ${clientAddress}/24 dev hub`,
    );
    await Promise.all(nodeNames.map((name) => this.#boot(name)));

    writeFileSync(this.#path("resolv.conf"), `nameserver ${clientAddress}\n`);
    const face = `kubernetes?listen=${addresses.a}:6443`;
    await this.#up("a", "--bootstrap", "--strategy", "solo", "--topology", "solo", "--face", face);
    await this.#untilStatus("a", ({ faces }) => faces[0]?.state === "serving");
    await this.#up("b", "--join", join(a.dataDirectory, "join-token"));
    const kubeconfig = await this.#until("a", () => a.run(...revoada, "kubeconfig", "--data-dir", a.dataDirectory));
    writeFileSync(this.#path("kubeconfig"), kubeconfig, { mode: 0o600 });
    for (const node of nodeNames)
      await this.#untilStatus(node, ({ runtimes }) =>
        runtimes.some(({ name, state }) => name === "services" && state === "running"),
      );
    const kubectl = [join(this.#suite.bin, "kubectl"), "--kubeconfig", this.#path("kubeconfig")];
    await this.#until("a", () => client.run(...kubectl, "wait", "--for=condition=Ready", "node/a", "node/b"));
  }

  /** Runs tests, up to `parallel` at once, and yields each result as it arrives. */
  async *run(tests: readonly string[], parallel: number): AsyncGenerator<Result> {
    const { source, bin } = this.#suite;
    const ginkgo = [
      "ginkgo",
      `-nodes=${Math.min(parallel, tests.length)}`,
      "-stream",
      "-v",
      "-noColor",
      "-seed=1",
      `-focus=${focusOn(tests)}`,
    ];
    const flags = [
      "--provider=skeleton",
      `--kubeconfig=${this.#path("kubeconfig")}`,
      `--repo-root=${source}`,
      "--disable-log-dump",
    ];
    const script = `cd "$0" && PATH="$1:$PATH" && shift && exec "$@" 2>&1`;
    const command = ["sh", "-c", script, source, bin, ...ginkgo, join(bin, "e2e.test"), "--", ...flags];
    const child = this.#machines.client.spawn(command, ["ignore", "pipe", "inherit"]);
    const closed = once(child, "close");
    const transcript = new Transcript();
    for await (const line of createInterface({ input: child.stdout as NodeJS.ReadableStream, signal: this.#signal })) {
      appendFileSync(join(this.#logs, "suite.log"), `${line}\n`);
      const result = transcript.add(line);
      if (result !== undefined) yield result;
    }
    if (!this.#signal.aborted) await closed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const [name, machine] of Object.entries(this.#machines)) {
      await machine[Symbol.asyncDispose]();
      for (const log of ["revoada.log", "containerd.log"])
        if (existsSync(join(machine.directory, log)))
          copyFileSync(join(machine.directory, log), join(this.#logs, `${name}-${log}`));
    }
  }

  async #boot(name: NodeName): Promise<void> {
    const machine = this.#machines[name];
    await machine.powerOn();
    const link = `ip link add port-${name} master hub up type veth peer eth0 netns ${machine.pid}`;
    await runTool(["nsenter", `--target=${this.#machines.client.pid}`, "--net", ...link.split(" ")], {
      signal: this.#signal,
    });
    await machine.run(
      "sh",
      "-ec",
      `ip link set eth0 up; ip address add ${addresses[name]}/24 dev eth0; ip route add default via ${clientAddress}`,
    );
    await machine.startContainerd();
    await machine.importImage(this.#suite.images);
  }

  #up(name: NodeName, ...flags: readonly string[]): Promise<void> {
    const machine = this.#machines[name];
    const place = ["--name", name, "--listen", `${addresses[name]}:7400`, "--data-dir", machine.dataDirectory];
    const runtime = ["--containers", machine.socket, "--resolv-conf", this.#path("resolv.conf")];
    return machine.startService("revoada", [...revoada, "up", ...place, ...runtime, ...flags]);
  }

  #untilStatus(name: NodeName, fits: (status: NodeStatus) => boolean): Promise<void> {
    return this.#until(name, async () => {
      await using node = await connectNode(this.#machines[name].dataDirectory);
      const status = await node.status();
      if (!fits(status)) throw new Error(JSON.stringify([status.faces, status.runtimes]));
    });
  }

  /** Repeats an attempt while that node starts. */
  async #until<Value>(name: NodeName, attempt: () => Promise<Value>): Promise<Value> {
    const endMs = performance.now() + startMs;
    for (;;) {
      await sleep(500, undefined, { signal: this.#signal });
      try {
        return await attempt();
      } catch (cause) {
        const isAlive = await this.#machines[name].run("sh", "-c", 'kill -0 "$(cat /run/revoada.pid)"').then(
          () => true,
          () => false,
        );
        if (!isAlive || performance.now() > endMs)
          throw new Error(`node ${name} did not start; see ${this.#logs}: ${String(cause)}`, { cause });
      }
    }
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }
}
