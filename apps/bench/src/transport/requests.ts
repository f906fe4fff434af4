import type { Scope } from "../scope.ts";
import { takeTurns, type Comparison } from "../turns.ts";
import { Pair } from "./pair.ts";

const sizes = [64, 16_384] as const;
const concurrencies = [1, 16, 256] as const;

/** Measures request rate and latency against the baseline, by payload size and number of callers. */
export async function measureRequests({ quick, rounds = quick ? 1 : 5, say }: Scope): Promise<readonly Comparison[]> {
  await using transport = await Pair.open("transport");
  await using bare = await Pair.open("bare");
  const timing = quick ? { warmUpMs: 100, measureMs: 300 } : { warmUpMs: 300, measureMs: 700 };
  const loads = sizes.flatMap((payloadBytes) => concurrencies.map((callers) => ({ callers, payloadBytes, ...timing })));
  return await takeTurns([bare.program(), transport.program()], loads, { rounds, withinMs: 125_000 }, say);
}
