/** The flags of `pnpm torture`. Each campaign reads some. */
import type { parseArgs } from "node:util";
import { wholeNumber } from "./scratch.ts";

export const options = {
  kills: { type: "string" },
  cuts: { type: "string", default: "20" },
  "power-cuts": { type: "string", default: "10" },
  damages: { type: "string", default: "9" },
  blackouts: { type: "string", default: "3" },
  fills: { type: "string", default: "4" },
  resizes: { type: "string", default: "4" },
  logs: { type: "string" },
  moves: { type: "string", default: "4" },
  all: { type: "string", default: "50" },
  clients: { type: "string", default: "8" },
  callers: { type: "string", default: "1000" },
  large: { type: "string", default: "4" },
  rounds: { type: "string", default: "3" },
  busy: { type: "string", default: "2" },
  seed: { type: "string" },
  seeds: { type: "string" },
  "election-timeout-ms": { type: "string", default: "150" },
  "snapshot-entries": { type: "string", default: "1000" },
  "max-minutes": { type: "string", default: "90" },
  rewrites: { type: "string", default: "20" },
  clusters: { type: "string", default: "20" },
  parallel: { type: "string" },
  only: { type: "string" },
  events: { type: "string", default: "40" },
  apps: { type: "string", default: "12" },
  "vote-only": { type: "boolean", default: false },
  from: { type: "string" },
  json: { type: "string" },
  keep: { type: "boolean", default: false },
  help: { type: "boolean", default: false },
} as const;

export type Flags = ReturnType<typeof parseArgs<{ options: typeof options }>>["values"];

export function seedOf(flags: Flags, byDefault: number = Date.now() % 2 ** 32): number {
  return wholeNumber("seed", flags.seed ?? String(byDefault), { from: 0, to: 2 ** 32 - 1 });
}

export function killCount(flags: Flags, byDefault: number): number {
  return wholeNumber("kills", flags.kills ?? String(byDefault), { from: 0, to: 100_000 });
}
