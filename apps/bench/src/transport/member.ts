/** A process that runs an endpoint of either program, or an attacker. Controlled by its parent over IPC. */
import type { Place } from "../layers.ts";
import { type LoadOptions, type LoadResult, runCallers } from "../load.ts";
import { distribution } from "../statistics.ts";
import { type Attack, Attacker, type AttackResult } from "./attacker.ts";
import { BareEndpoint } from "./bare.ts";
import { credentialsOf } from "./certificate.ts";
import type { Endpoint } from "./endpoint.ts";
import { TransportEndpoint } from "./ours.ts";

/** Which of the two programs a process runs. */
export type ProgramName = "transport" | "bare";

/** How fast bytes went from one process to the other. */
export interface BulkResult {
  readonly bytes: number;
  readonly tookMs: number;
}

/** Latencies of requests that were made at a steady pace. */
export interface PaceResult {
  readonly requests: number;
  readonly failed: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly worstMs: number;
}

let endpoint: Endpoint;
let attacker: Attacker;

export function open(program: ProgramName, seed: Uint8Array): Promise<Place> {
  endpoint = program === "transport" ? new TransportEndpoint(seed) : new BareEndpoint(seed);
  return endpoint.open();
}

/** Sets the admitted peers and their addresses. */
export function meet(peers: readonly Place[]): Promise<void> {
  return endpoint.meet(peers);
}

export function load(options: LoadOptions): Promise<LoadResult> {
  return runCallers(options, (payload) => endpoint.request(payload));
}

export async function beginAttack(seed: Uint8Array, victim: Place, attack: Attack): Promise<void> {
  attacker = new Attacker(await credentialsOf(seed), victim, attack);
}

export function endAttack(): Promise<AttackResult> {
  return attacker.end();
}

/** Times a bulk transfer until the peer has acknowledged every byte. */
export async function bulk(messageBytes: number, forMs: number): Promise<BulkResult> {
  const beganMs = performance.now();
  const bytes = await endpoint.bulk(messageBytes, forMs);
  return { bytes, tookMs: performance.now() - beganMs };
}

/** Sends requests at a fixed rate, which avoids coordinated omission. */
export async function pace(everyMs: number, forMs: number): Promise<PaceResult> {
  const payload = new Uint8Array(256).fill(7);
  const latencies: number[] = [];
  let failed = 0;
  const asked: Promise<void>[] = [];
  const ask = async (): Promise<void> => {
    const beganMs = performance.now();
    try {
      await endpoint.request(payload);
      latencies.push(performance.now() - beganMs);
    } catch {
      failed += 1;
    }
  };
  await new Promise<void>((resolve) => {
    const endMs = performance.now() + forMs;
    const timer = setInterval(() => {
      if (performance.now() < endMs) return void asked.push(ask());
      clearInterval(timer);
      resolve();
    }, everyMs);
  });
  await Promise.all(asked);
  const { samples, p50, p99, worst } = distribution(latencies);
  return { requests: samples, failed, p50Ms: p50, p99Ms: p99, worstMs: worst };
}
