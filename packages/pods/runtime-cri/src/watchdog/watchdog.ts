import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { PodRuntimeError } from "@revoada/fabric";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import { killBeforeEndMs, termBeforeEndMs, type WitnessedNode } from "@revoada/utils/runtime";
import { readIfPresent } from "./cgroup.ts";

const isSource = import.meta.url.endsWith(".ts");
const main = fileURLToPath(new URL(isSource ? "main.ts" : "main.js", import.meta.url));
const nodeFlags = ["--max-semi-space-size=1", ...(isSource ? ["--conditions=@revoada/source"] : [])];
const startTimeoutMs = 30_000;
/** How long the process may still act on a deadline that has been extended. */
const lateMs = 5_000;
/** Fixed, so that the file can be overwritten in place. */
const deadlinesBytes = 48;

/** The daemon's side of the watchdog process (`main.ts`), which runs only while there are containers to guard or to witness. */
export class Watchdog {
  /** Changes whenever the deadline has lapsed: another node may have taken a pod over, for example during a long pull. */
  session = 0;
  readonly #directory: string;
  readonly #guarded: Set<string>;
  #process: { readonly child: ChildProcess; readonly ready: Promise<void> } | undefined;
  #untilNs = 0n;
  /** When the session last went on after a lapse. */
  #resumedMs = -Infinity;
  #termBeforeMs = termBeforeEndMs;
  /** The content of the file `patience`: by container, with null for no limit. */
  readonly #patience: Map<string, number | null>;
  /** The patience of each pod's next container. */
  readonly #podPatience = new Map<string, number>();
  /** The pods of the containers that this process has guarded. */
  readonly #pods = new Map<string, string>();
  /** The content of the file `witness`; empty if no container is witnessed. */
  #witnessed = "";
  #mayHavePredecessor = true;

  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(join(directory, "guarded"), { recursive: true });
    this.#guarded = new Set(readdirSync(join(directory, "guarded")));
    // The watchdog too takes a damaged file for an empty one.
    const patience = readJsonFile<Record<string, number | null>>(join(directory, "patience")) ?? {};
    this.#patience = new Map(Object.entries(patience).filter(([id]) => this.#guarded.has(id)));
  }

  guarded(): readonly string[] {
    return [...this.#guarded];
  }

  extend(untilNs: bigint, graceMs: number = termBeforeEndMs - killBeforeEndMs): void {
    if (this.#hasLapsed()) {
      this.session += 1;
      this.#resumedMs = performance.now();
    }
    this.#termBeforeMs = killBeforeEndMs + graceMs;
    this.#untilNs = untilNs;
    // A write can block on a busy disk, so it is left out while no container depends on it.
    if (this.guarded().some((id) => this.#patience.get(id) !== null)) this.#writeDeadlines();
  }

  /** The process pauses containers only after a deadline, which it may have read just before an extension. */
  mayHavePaused(): boolean {
    return this.#hasLapsed() || performance.now() - this.#resumedMs < lateMs;
  }

  /** Sets the patience of a pod's later containers, and of those that it has. `recovered` names any that an earlier process started. */
  setPatience(pod: string, patienceMs: number, recovered: readonly string[]): void {
    if (patienceMs === 0) this.#podPatience.delete(pod);
    else this.#podPatience.set(pod, patienceMs);
    const own = [...this.#guarded].filter((id) => this.#pods.get(id) === pod || recovered.includes(id));
    if (own.length > 0 && this.#untilNs > 0n) this.#writeDeadlines();
    this.#writePatience(own, patienceMs);
  }

  /** Has the process confirm to other nodes that `node` runs programs, for as long as one of `pids` exists. */
  witness(node: WitnessedNode, pids: readonly number[]): void {
    const text = pids.length === 0 ? "" : JSON.stringify({ node, pids });
    if (text !== this.#witnessed) replaceFile(join(this.#directory, "witness"), text);
    this.#witnessed = text;
    if (!this.#isNeeded()) this.#end();
  }

  /** Throws `RUNTIME_SESSION_ENDED` unless an exclusive container may start now. */
  assertSession(session: number = this.session): void {
    if (this.#hasLapsed() || session !== this.session)
      throw new PodRuntimeError("RUNTIME_SESSION_ENDED", "the node's session has expired");
  }

  /** Call before the container starts, so that it never runs unguarded. */
  async guard(containerId: string, session: number, pod: string): Promise<void> {
    this.#writeDeadlines();
    this.#pods.set(containerId, pod);
    this.#writePatience([containerId], this.#podPatience.get(pod) ?? 0);
    writeFileSync(this.#marker(containerId), "");
    this.#guarded.add(containerId);
    await this.ensureRunning();
    this.assertSession(session);
  }

  /** Call once the container cannot run any more. Returns true if the watchdog stopped it. */
  release(containerId: string): boolean {
    if (!this.#guarded.delete(containerId)) return false;
    const wasStopped = readIfPresent(this.#marker(containerId)) !== "";
    rmSync(this.#marker(containerId), { force: true });
    this.#pods.delete(containerId);
    this.#patience.delete(containerId);
    if (!this.#isNeeded()) this.#end();
    return wasStopped;
  }

  /** Starts the process if one is needed. That of a previous daemon exits once the new one has taken over. */
  async ensureRunning(): Promise<void> {
    if (!this.#isNeeded()) return;
    if (this.#process !== undefined) return this.#process.ready;
    const child = spawn(process.execPath, [...nodeFlags, main, this.#directory], {
      cwd: "/",
      detached: true,
      env: {},
      stdio: ["ignore", "pipe", "ignore"],
    });
    child.unref();
    const timer = setTimeout(() => child.kill("SIGKILL"), startTimeoutMs);
    const ready = new Promise<void>((resolve, reject) => {
      const fail = (cause: unknown): void => {
        if (this.#process?.child === child) this.#process = undefined;
        reject(new PodRuntimeError("RUNTIME_UNAVAILABLE", `failed to start the session watchdog: ${String(cause)}`));
      };
      child.once("error", fail).once("exit", (code, signal) => fail(`it exited with ${signal ?? code}`));
      child.stdout.once("data", () => resolve());
    }).finally(() => {
      clearTimeout(timer);
      child.stdout.destroy();
    });
    this.#process = { child, ready };
    return ready;
  }

  #isNeeded(): boolean {
    return this.#guarded.size > 0 || this.#witnessed !== "";
  }

  /** Also ends the process of a previous daemon, which follows the file `pid`. */
  #end(): void {
    if (this.#process === undefined && !this.#mayHavePredecessor) return;
    this.#mayHavePredecessor = false;
    this.#process?.child.kill("SIGKILL");
    this.#process = undefined;
    rmSync(join(this.#directory, "pid"), { force: true });
  }

  #writePatience(containers: readonly string[], patienceMs: number): void {
    const value = patienceMs === Infinity ? null : patienceMs;
    const changed = containers.filter((id) => (this.#patience.has(id) ? this.#patience.get(id) : 0) !== value);
    if (changed.length === 0) return;
    const next = new Map([...this.#patience, ...changed.map((id) => [id, value] as const)]);
    replaceFile(join(this.#directory, "patience"), JSON.stringify(Object.fromEntries(next)));
    for (const id of changed) this.#patience.set(id, value);
  }

  #writeDeadlines(): void {
    const text = `${this.#before(this.#termBeforeMs)} ${this.#before(killBeforeEndMs)}`.padEnd(deadlinesBytes);
    try {
      replaceFile(join(this.#directory, "deadlines"), text);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
      // Not atomic, but needs no free space. Without it, a full disk would stop all exclusive containers.
      writeFileSync(join(this.#directory, "deadlines"), text, { flag: "r+" });
    }
  }

  #hasLapsed(): boolean {
    return process.hrtime.bigint() >= this.#before(this.#termBeforeMs);
  }

  #before(marginMs: number): bigint {
    return this.#untilNs - BigInt(marginMs) * 1_000_000n;
  }

  #marker(containerId: string): string {
    return join(this.#directory, "guarded", containerId);
  }
}
