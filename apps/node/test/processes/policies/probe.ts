import type { ChildProcess } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import type { Machine } from "@revoada/harness/machines";

/** Sends and receives in the network namespace of a pod or a machine. Ends with the machine. */
export class Probe {
  /** The datagrams that had arrived by the last `reach`. */
  readonly heard: Set<string> = new Set();
  readonly #machine: Machine;
  readonly #enter: readonly string[];
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  constructor(machine: Machine, namespace = "/proc/1/ns/net") {
    const program = join(import.meta.dirname, "../programs/network-probe.ts");
    this.#machine = machine;
    this.#enter = ["nsenter", `--net=${namespace}`];
    this.#child = machine.spawn([...this.#enter, process.execPath, program], ["pipe", "pipe", "inherit"]);
    this.#lines = createInterface({ input: this.#child.stdout as Readable })[Symbol.asyncIterator]();
  }

  static async inPod(machine: Machine, address: string): Promise<Probe> {
    const find = `for one in /run/netns/*; do nsenter --net=$one ip address | grep -qF " ${address}/" && echo $one; done; true`;
    return new Probe(machine, (await machine.run("sh", "-c", find)).trim());
  }

  /** The targets that answer. Calls must not overlap. */
  async reach(targets: readonly string[], waitMs = 500): Promise<string[]> {
    this.#child.stdin?.write(`${JSON.stringify({ targets, waitMs })}\n`);
    const { reached, heard } = JSON.parse((await this.#lines.next()).value);
    for (const text of heard) this.heard.add(text);
    return reached;
  }

  async run(script: string): Promise<string> {
    return (await this.#machine.run(...this.#enter, "sh", "-ec", script)).trim();
  }

  async send(frame: string): Promise<void> {
    const file = join(this.#machine.directory, "frame");
    writeFileSync(file, frame, "hex");
    await this.run(`socat -u OPEN:${file} INTERFACE:eth0`);
  }

  /** Leaves the namespace, which would outlive its pod otherwise. */
  close(): void {
    this.#child.stdin?.end();
  }
}
