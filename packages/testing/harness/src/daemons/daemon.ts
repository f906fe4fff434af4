import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { type Face, isFabricError } from "@revoada/fabric";
import { processDirectory } from "@revoada/pod-host/internal";
import { ignore, unlessMissing } from "@revoada/utils";
import { processRuntime, type ProcessRuntime } from "@revoada/workload/agent";
import { programOf, sourceMain } from "../program.ts";

/** What the harness itself asks of a daemon. */
export interface DaemonClient extends AsyncDisposable {
  readonly face: Pick<Face, "apply" | "list" | "watch">;
  status(): Promise<NodeStatus>;
}

/** `connectNode`. It is passed in because the tests of `@revoada/node` use the harness, and packages may form no cycle. */
export type Connect<Client> = (directory: string) => Promise<Client>;

/** How a daemon is launched. */
export interface DaemonHost {
  /** A command prefix such as `ip netns exec NAME`. It must exec the daemon, so that signals reach it. */
  readonly launcher?: readonly string[];
  /** The command that stands for `revoada`. Default: this Node.js with the sources. */
  readonly program?: readonly string[];
  /** Runs the daemon in its own session. Default: true. */
  readonly detached?: boolean;
  /** Receives stdout and stderr. Default: `DIRECTORY.log`. */
  readonly logFile?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** Default: a free port on loopback. */
  readonly listen?: string;
  /** Passed at every start. */
  readonly extraArguments?: readonly string[];
}

/** A `revoada up` child process. */
export class Daemon<Client extends DaemonClient = DaemonClient> {
  readonly name: string;
  readonly directory: string;
  readonly logFile: string;
  readonly host: DaemonHost;
  readonly #connect: Connect<Client>;
  #child: ChildProcess | undefined;
  #client: Client | undefined;
  id = "";

  constructor(connect: Connect<Client>, name: string, directory: string, host: DaemonHost = {}) {
    this.#connect = connect;
    this.host = host;
    this.name = name;
    this.directory = directory;
    this.logFile = host.logFile ?? `${directory}.log`;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Null while the daemon runs, and if a signal killed it. */
  get exitCode(): number | null {
    return this.#child?.exitCode ?? null;
  }

  /** Rejects if the daemon has logged a bug, even one that it has recovered from. */
  async checkLog(): Promise<void> {
    const log = await readFile(this.logFile, "utf8").catch(unlessMissing);
    const defect = log?.split("\n").find((line) => line.includes('"defect":true'));
    if (defect !== undefined) throw new Error(`${this.name} has logged a defect: ${defect}`);
  }

  isRunning(): boolean {
    return this.#child !== undefined && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Starts the daemon; its log goes to a file beside its data directory. */
  start(args: readonly string[]): void {
    const log = openSync(this.logFile, "a");
    // Detached, so that Ctrl-C reaches only the parent, which then stops its daemons.
    const { launcher = [], program = programOf(sourceMain), detached = true } = this.host;
    const [first = "", ...words] = [...launcher, ...program, "up", "--data-dir", this.directory, ...args];
    this.#child = spawn(first, words, {
      stdio: ["ignore", log, log],
      detached,
      // All daemons load the same modules: compile them once.
      env: {
        NODE_COMPILE_CACHE: join(dirname(this.directory), "compile-cache"),
        ...process.env,
        ...this.host.environment,
      },
    });
    closeSync(log);
  }

  /** The control client, connected on first use. */
  async client(): Promise<Client> {
    this.#client ??= await this.#connect(this.directory);
    return this.#client;
  }

  async status(): Promise<NodeStatus> {
    return this.ask((client) => client.status());
  }

  /** Calls the control socket. After a broken connection, the next call reconnects. */
  async ask<T>(work: (client: Client) => Promise<T>): Promise<T> {
    const client = await this.client();
    try {
      return await work(client);
    } catch (error) {
      if (isFabricError(error, "CONTROL_CLOSED", "CONTROL_TIMEOUT", "CONTROL_PROTOCOL")) this.forgetClient();
      throw error;
    }
  }

  forgetClient(): void {
    const client = this.#client;
    this.#client = undefined;
    void client?.[Symbol.asyncDispose]().then(undefined, ignore("the daemon has gone"));
  }

  signal(signal: NodeJS.Signals): void {
    if (this.isRunning()) this.#child?.kill(signal);
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.ended();
    this.forgetClient();
  }

  /** Kills the daemon and all its programs. Resolves with the monotonic time of the kill. */
  async cutPower(): Promise<number> {
    const programs = await this.#programs();
    const cutMs = performance.now();
    this.signal("SIGKILL");
    await programs.kill();
    await this.kill();
    return cutMs;
  }

  /** Ends the programs that a stopped or killed daemon has left running. */
  async endPrograms(): Promise<void> {
    if (existsSync(processDirectory(this.directory))) await (await this.#programs()).kill();
  }

  #programs(): Promise<ProcessRuntime> {
    return processRuntime({ directory: processDirectory(this.directory), address: "127.0.0.1" });
  }

  /** Stops the daemon gracefully. */
  async stop(): Promise<void> {
    this.forgetClient();
    this.signal("SIGTERM");
    await this.ended();
  }

  async ended(): Promise<void> {
    const child = this.#child;
    if (child === undefined || !this.isRunning()) return;
    await new Promise<void>((resolve) => {
      child.once("exit", () => resolve());
    });
  }

  /** An error with the end of the log if the process has exited; otherwise undefined. */
  async failure(): Promise<Error | undefined> {
    if (this.isRunning()) return undefined;
    const log = (await readFile(this.logFile, "utf8").catch(unlessMissing)) ?? "";
    return new Error(
      `${this.name} ended by itself; the end of its log:\n${log.trimEnd().split("\n").slice(-12).join("\n")}`,
    );
  }

  tokenFile(): string {
    return join(this.directory, "join-token");
  }
}
