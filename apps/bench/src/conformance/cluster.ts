import { once } from "node:events";
import { appendFileSync, copyFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { programOf, sourceMain, until } from "@revoada/harness";
import { Hub, Machine } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import type { Suite } from "./suite.ts";
import { focusOn, type Result, Transcript } from "./transcript.ts";

const revoada = programOf(sourceMain);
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
  readonly #machines: Readonly<Record<NodeName, Machine> & { client: Hub }>;

  /** Its logs go to the directory `logs`, under the name of `directory`. */
  constructor(directory: string, logs: string, suite: Suite, signal: AbortSignal) {
    this.#directory = directory;
    this.#logs = join(logs, basename(directory));
    this.#suite = suite;
    this.#signal = signal;
    const machine = (name: string): Machine => new Machine(join(directory, name));
    this.#machines = { a: machine("a"), b: machine("b"), client: new Hub(join(directory, "client"), clientAddress) };
    mkdirSync(this.#logs);
  }

  async start(): Promise<void> {
    const { a, client } = this.#machines;
    await client.start();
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
    await this.#machines.client.boot(machine, { address: addresses[name], gateway: clientAddress });
    await machine.startContainerd();
    await machine.importImage(this.#suite.images);
  }

  #up(name: NodeName, ...flags: readonly string[]): Promise<void> {
    const machine = this.#machines[name];
    const place = ["--name", name, "--listen", `${addresses[name]}:7400`];
    const runtime = ["--containers", machine.socket, "--resolv-conf", this.#path("resolv.conf")];
    return machine.startDaemon(revoada, ...place, ...runtime, ...flags);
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
    let failure: unknown;
    const ask = async (): Promise<{ readonly value: Value } | undefined> => {
      try {
        return { value: await attempt() };
      } catch (error) {
        failure = error;
        await this.#machines[name].run("sh", "-c", 'kill -0 "$(cat /run/revoada.pid)"').catch(() => {
          throw new Error(`node ${name} has exited; see ${this.#logs}`, { cause: error });
        });
        return undefined;
      }
    };
    const what = (): string => `node ${name} to start; see ${this.#logs}: ${String(failure)}`;
    return (await until(what, ask, { withinMs: startMs, intervalMs: 500, signal: this.#signal })).value;
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }
}
