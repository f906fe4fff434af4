import { setTimeout as pause } from "node:timers/promises";
import { isFabricError } from "@revoada/fabric";
import { isDefiniteRefusal, readEntries, writtenNamespace } from "@revoada/harness/daemons";
import { checkLinearizable, type Operation } from "@revoada/simulation";
import type { Daemon } from "../fleet.ts";

const registerCount = 8;
/** Pause between a caller's operations, which leaves the CPU to the daemons. */
const thinkMs = 25;
const maxFindings = 10;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

type Kind = "entry" | "put" | "get";

/** Runs one client per daemon and records the results. */
export class Ledger {
  acknowledged = 0;
  unknown = 0;
  refused = 0;
  /** The longest time without any acknowledged write so far. */
  longestGapMs = 0;
  readonly #daemons: readonly Daemon[];
  readonly #random: () => number;
  readonly #history: Operation[] = [];
  readonly #entries = new Map<string, string>();
  readonly #surprises: string[] = [];
  readonly #endedInMs: { readonly daemon: Daemon; readonly atMs: number; readonly tookMs: number }[] = [];
  #lastAcknowledgedMs = performance.now();
  #running: Promise<void>[] = [];
  #stopped = false;
  #next = 0;
  #burst = false;
  #padding = "";

  constructor(daemons: readonly Daemon[], random: () => number) {
    this.#daemons = daemons;
    this.#random = random;
  }

  start(): void {
    this.#stopped = false;
    this.#lastAcknowledgedMs = performance.now();
    this.#running = this.#daemons.map((daemon) => this.#call(daemon));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#running);
  }

  /** Disables or restores the pause between operations. */
  hurry(burst: boolean): void {
    this.#burst = burst;
  }

  /** Pads all later entries by the given number of bytes. */
  burden(bytes: number): void {
    this.#padding = "x".repeat(bytes);
  }

  /** Duration of the longest call that completed on these daemons since the given time. */
  longestCallMs(daemons: readonly Daemon[], sinceMs: number): number {
    const calls = this.#endedInMs.filter(({ daemon, atMs }) => atMs >= sinceMs && daemons.includes(daemon));
    return Math.max(0, ...calls.map(({ tookMs }) => tookMs));
  }

  /** Checks the recorded results against one daemon's state and returns the findings. */
  async judge(daemon: Daemon): Promise<readonly string[]> {
    const findings = [...this.#surprises];
    findings.push(...lostEntries(this.#entries, await readEntries(daemon)));
    const verdict = checkLinearizable(this.#history);
    if (verdict.verdict !== "linearizable")
      findings.push(`what callers of register ${verdict.key} saw is ${verdict.verdict}`);
    if (this.acknowledged < this.#daemons.length)
      findings.push(`only ${this.acknowledged} operations succeeded: that proves nothing`);
    return findings.slice(0, maxFindings);
  }

  async #call(daemon: Daemon): Promise<void> {
    while (!this.#stopped) {
      if (!this.#burst || !daemon.isRunning()) await pause(thinkMs);
      if (!daemon.isRunning()) continue;
      const draw = this.#random();
      await this.#operate(daemon, draw < 0.3 ? "entry" : draw < 0.65 ? "put" : "get");
    }
  }

  async #operate(daemon: Daemon, kind: Kind): Promise<void> {
    const id = (this.#next += 1);
    // One length for all, so that no value is part of another one.
    const value = `value-${String(id).padStart(9, "0")}`;
    const name = kind === "entry" ? `entry-${id}` : `register-${Math.floor(this.#random() * registerCount)}`;
    const invokedAt = performance.now();
    const call = kind === "get" ? ({ kind: "get" } as const) : ({ kind: "put", value } as const);
    const operation = { id, key: name, call, invokedAt };
    try {
      const answer =
        kind === "get"
          ? await read(daemon, name)
          : await write(daemon, { name, value, padding: kind === "entry" ? this.#padding : "" });
      this.#acknowledge(kind !== "get");
      if (kind === "entry") this.#entries.set(name, value);
      else this.#history.push({ ...operation, respondedAt: performance.now(), answer });
    } catch (error) {
      if (isDefiniteRefusal(error)) this.refused += 1;
      else {
        this.unknown += 1;
        if (kind === "put") this.#history.push({ ...operation, respondedAt: Infinity });
        if (!isFabricError(error)) this.#surprises.push(`${kind} ${name}: ${String(error)}`);
      }
      await pause(thinkMs);
    }
    const atMs = performance.now();
    this.#endedInMs.push({ daemon, atMs, tookMs: atMs - invokedAt });
  }

  #acknowledge(isWrite: boolean): void {
    this.acknowledged += 1;
    if (!isWrite) return;
    const nowMs = performance.now();
    this.longestGapMs = Math.max(this.longestGapMs, nowMs - this.#lastAcknowledgedMs);
    this.#lastAcknowledgedMs = nowMs;
  }
}

/** Acknowledged entries that are missing or altered. */
export function lostEntries(
  acknowledged: ReadonlyMap<string, string>,
  held: ReadonlyMap<string, string>,
): readonly string[] {
  return [...acknowledged]
    .filter(([name, value]) => held.get(name) !== value)
    .map(([name, value]) => `lost: ${name} was acknowledged as ${value} and is ${held.get(name) ?? "not there"}`);
}

interface Written {
  readonly name: string;
  readonly value: string;
  readonly padding: string;
}

async function write(daemon: Daemon, { name, value, padding }: Written): Promise<string> {
  const namespace = name.startsWith("entry-") ? writtenNamespace : "registers";
  const resource = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace }, data: { value, padding } };
  const body = encoder.encode(JSON.stringify(resource));
  await daemon.ask((client) => client.face.apply({ format: "json", body, source: name }));
  return "true";
}

async function read(daemon: Daemon, name: string): Promise<string> {
  try {
    const ref = { kind: "ConfigMap", name, namespace: "registers" };
    const { body } = await daemon.ask((client) => client.face.get(ref, { format: "json" }));
    return (JSON.parse(decoder.decode(body)) as { readonly data: { readonly value: string } }).data.value;
  } catch (error) {
    if (isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) return "";
    throw error;
  }
}
