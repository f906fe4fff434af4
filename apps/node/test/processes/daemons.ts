/** Daemons on loopback, which end with their test. They have the default timings. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import type { FabricStrategy } from "@revoada/fabric";
import { program, stablePort, until } from "@revoada/harness";
import { Daemon as DaemonProcess, type FleetOptions } from "@revoada/harness/daemons";
import { expect, onTestFinished } from "vitest";
import { connectNode, type NodeClient } from "../../src/client.ts";
import type { Finished } from "./cli.ts";
import { Fleet } from "./fleet.ts";
import { type Logs, readLog, watchLogs } from "./logs.ts";
import { TestNode, untilAllActive, untilReady } from "./test-node.ts";

/** Founds a cluster of one. */
export const solo: readonly string[] = ["--bootstrap", "--topology", "solo", "--strategy", "solo"];

/** A folder for data directories and files, gone with the test. */
export function workspace(): string {
  const folder = mkdtempSync(join(tmpdir(), "revoada-process-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** A node whose daemon is a child of the test. The daemon and its programs are killed when the test finishes. */
export class LocalNode extends TestNode {
  readonly daemon: DaemonProcess<NodeClient>;

  constructor(directory: string, launcher: readonly string[] = []) {
    // Not beside the directory, which may be on a disk that the test fills.
    const logFile = join(workspace(), "daemon.log");
    super(directory, logFile);
    this.daemon = new DaemonProcess(connectNode, directory, directory, { launcher, program, logFile, detached: false });
    watchLogs(() => ({ [relative(tmpdir(), directory).replaceAll("/", "-")]: this.log() }));
    onTestFinished(async () => {
      await this.daemon.kill();
      await this.daemon.endPrograms();
    });
  }

  override checkRunning(): void {
    if (!this.daemon.isRunning())
      throw new Error(`${this.directory} exited with ${this.daemon.exitCode}:\n${this.log().slice(-4_000)}`);
  }

  signal(name: NodeJS.Signals): void {
    this.daemon.signal(name);
  }

  /** Waits for the exit and returns its code and the output. */
  async ended(): Promise<Omit<Finished, "out">> {
    await until(`${this.directory} to exit`, () => !this.daemon.isRunning());
    return { code: this.daemon.exitCode, err: this.log() };
  }

  async stop(): Promise<Omit<Finished, "out">> {
    await this.daemon.stop();
    return this.ended();
  }
}

/** One run of `revoada up`. */
export class Daemon extends LocalNode {
  /** `place` is the data directory, optionally with a network namespace. */
  constructor(place: string | { readonly directory: string; readonly namespace: string }, ...words: readonly string[]) {
    if (typeof place === "string") super(place);
    else super(place.directory, ["ip", "netns", "exec", place.namespace]);
    this.daemon.start(words);
  }
}

/** The `--listen` flag for a daemon that will be restarted. */
export async function stableListen(): Promise<readonly string[]> {
  return ["--listen", `127.0.0.1:${await stablePort()}`];
}

/** Starts a cluster of one, and waits until it is ready. */
export async function soloNode(directory: string, ...flags: readonly string[]): Promise<Daemon> {
  const node = new Daemon(directory, ...solo, ...(await stableListen()), ...flags);
  await untilReady(node);
  return node;
}

/** Starts one daemon for each directory, joining with `token`. */
export function joinAll(
  directories: readonly string[],
  token: string,
  ...flags: readonly string[]
): Promise<readonly Daemon[]> {
  return Promise.all(
    directories.map(async (directory) => new Daemon(directory, "--join", token, ...(await stableListen()), ...flags)),
  );
}

/** Starts a cluster of three masters, with any further nodes as workers, and waits until it is ready. The founder is the first. */
export async function formedCluster(
  folder: string,
  count: number,
  ...flags: readonly string[]
): Promise<readonly Daemon[]> {
  const [first = "", ...others] = Array.from({ length: count }, (_item, place) => join(folder, `node-${place}`));
  const founder = new Daemon(first, "--bootstrap", ...(await stableListen()), ...flags);
  await founder.until(({ consensus }) => consensus.quorum);
  const nodes = [founder, ...(await joinAll(others, join(first, "join-token"), ...flags))];
  await untilAllActive(...nodes);
  return nodes;
}

export function logsOf({ daemons }: Fleet): Logs {
  return Object.fromEntries(daemons.map(({ name, logFile }) => [name, readLog(logFile)]));
}

/** Starts a fleet, which names its daemons and can restart them, and waits until it is ready. */
export async function formedFleet(options: FleetOptions): Promise<Fleet> {
  const fleet = new Fleet({ program, ...options });
  onTestFinished(() => fleet[Symbol.asyncDispose]());
  watchLogs(() => logsOf(fleet));
  await fleet.form();
  await untilReady(...fleet.daemons);
  return fleet;
}

/** For a test whose subject is a setting of the strategy. Returns the value of `--strategy`. */
export function strategyFile(folder: string, strategy: FabricStrategy): string {
  const path = join(folder, `${strategy.name}.json`);
  writeFileSync(path, JSON.stringify(strategy));
  return path;
}

/** Writes one resource through a node. */
export async function write(node: TestNode, name: string): Promise<void> {
  const body = Buffer.from(`apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\n`);
  await node.ask((client) => client.face.apply({ format: "yaml", body }));
}

/** Checks that a node has exactly these resources of {@link write}, in the order of their names. */
export async function expectWritten(node: TestNode, names: readonly string[]): Promise<void> {
  const { items } = await node.ask((client) => client.face.list({ kind: "ConfigMap" }, { format: "json" }));
  expect(items.map(({ ref }) => ref.name).toSorted(), "lost write").toEqual(names);
}
