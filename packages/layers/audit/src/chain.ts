/** Each line has a number and the hash of the line before it. A seal is a signed line. The head is a signed note of where the log begins and ends. */
import { hash } from "node:crypto";
import { isRecord } from "@revoada/utils";
import { hasZeros, type Hole } from "./holes.ts";
import { type AuditKey, signerOf, signLine } from "./key.ts";
import type { AuditSink } from "./sink.ts";

export type SealKind = "start" | "interval" | "stop";

export interface Position {
  readonly seq: number;
  readonly hash: string;
}

export interface Head extends Position {
  /** The first line that is kept. */
  readonly first: number;
  readonly key: string;
}

export type Line = Readonly<Record<string, unknown>> & { readonly seq: number };

export function hashOf(line: string): string {
  return hash("sha256", line, "base64url");
}

export function parseLine(text: string): Line | undefined {
  try {
    const value: unknown = JSON.parse(text);
    const seq = isRecord(value) ? value["seq"] : undefined;
    return Number.isSafeInteger(seq) && Number(seq) > 0 ? (value as Line) : undefined;
  } catch {
    return undefined;
  }
}

/** Undefined unless it is signed by the key that it names. */
export function parseHead(stored: string): Head | undefined {
  const text = stored.trim();
  const { seq, hash: last, first } = parseLine(text) ?? { seq: 0 };
  const key = signerOf("head", text);
  if (key === undefined || typeof last !== "string" || typeof first !== "number") return undefined;
  return { seq, hash: last, first, key };
}

/** The writing end of a log. */
export class Chain {
  readonly #key: AuditKey;
  seq: number;
  hash: string;
  #first: number;

  constructor(key: AuditKey, end: Position, first: number) {
    this.#key = key;
    this.seq = end.seq;
    this.hash = end.hash;
    this.#first = first;
  }

  link(entry: string): string {
    return this.#add(`{"seq":${this.seq + 1},${entry},"prev":"${this.hash}"}`);
  }

  seal(seal: SealKind, time: string, more?: object): string {
    return this.#add(signLine("seal", { seq: this.seq + 1, time, seal, ...more, prev: this.hash }, this.#key));
  }

  head(firstKept = 1): string {
    this.#first = Math.max(this.#first, firstKept);
    return signLine("head", { first: this.#first, seq: this.seq, hash: this.hash }, this.#key);
  }

  #add(line: string): string {
    this.seq += 1;
    this.hash = hashOf(line);
    return line;
  }
}

interface Resumed {
  readonly chain: Chain;
  /** True if the last run may have lost records. */
  readonly wasInterrupted: boolean;
  /** The next seal notes it, because the next head replaces the evidence. */
  readonly damage: "head" | "end" | undefined;
  /** Zeroed lines after the head, oldest first. */
  readonly holes: readonly Hole[];
}

/** Continues the log that a sink holds, after comparing its end with its head. */
export async function resumeChain(sink: AuditSink, key: AuditKey, formerKeys: readonly string[]): Promise<Resumed> {
  const state = (await sink.open?.()) ?? {};
  const claimed = parseHead(state.head ?? "");
  const head = claimed !== undefined && [key.id, ...formerKeys].includes(claimed.key) ? claimed : undefined;
  let end: Position = { seq: 0, hash: "" };
  let hasStopped = true;
  let hasHead = false;
  const holes: Hole[] = [];
  let nextSeq: number | undefined;
  let precedesZeros = false;
  for await (const text of sink.read?.() ?? []) {
    const line = parseLine(text);
    if (line === undefined) {
      precedesZeros ||= hasZeros(text);
      continue;
    }
    if (end.seq === 0) {
      end = { seq: line.seq, hash: hashOf(text) };
      hasStopped = line["seal"] === "stop";
    }
    if (precedesZeros) holes.push({ after: line.seq, hash: hashOf(text), before: nextSeq ?? line.seq + 1 });
    precedesZeros = false;
    nextSeq = line.seq;
    if (head !== undefined && line.seq > head.seq) continue;
    hasHead = hashOf(text) === head?.hash;
    break;
  }
  // The first head is written after the first line.
  const lacksHead = head === undefined && state.head !== undefined && (state.head !== "" || end.seq > 1);
  return {
    chain: new Chain(key, head !== undefined && head.seq >= end.seq ? head : end, head?.first ?? 1),
    wasInterrupted: !hasStopped || state.wasInterrupted === true || holes.length > 0,
    holes: hasHead ? holes.toReversed() : [],
    damage: lacksHead ? "head" : head !== undefined && sink.read !== undefined && !hasHead ? "end" : undefined,
  };
}
