import type { Scope } from "../scope.ts";
import { median, medians } from "../statistics.ts";
import type { Attack, AttackResult } from "./attacker.ts";
import type { PaceResult } from "./member.ts";
import { type Member, Pair, startMember } from "./pair.ts";

const everyMs = 2;

/** Steady requests with and without background activity, as medians over all rounds. */
export interface DisturbedFigures {
  readonly what: string;
  readonly idle: PaceResult;
  readonly during: PaceResult;
  /** Per-round ratios of the disturbed p99 to the idle p99. */
  readonly p99Ratios: readonly number[];
  /** Describes the concurrent activity, with figures. */
  readonly beside: string;
}

interface Round {
  readonly idle: PaceResult;
  readonly during: PaceResult;
}

function figuresOf(what: string, beside: string, rounds: readonly Round[]): DisturbedFigures {
  return {
    what,
    beside,
    idle: medians(rounds.map(({ idle }) => idle)),
    during: medians(rounds.map(({ during }) => during)),
    p99Ratios: rounds.map(({ idle, during }) => during.p99Ms / idle.p99Ms),
  };
}

interface BulkRound extends Round {
  readonly bytesPerSecond: number;
}

/** Runs one round during a bulk transfer, and also returns the transfer's rate. */
async function besideBulk(pair: Pair, forMs: number): Promise<BulkRound> {
  const idle = await pair.client.call("pace", everyMs, forMs);
  const [during, { bytes, tookMs }] = await Promise.all([
    pair.client.call("pace", everyMs, forMs),
    pair.client.call("bulk", 1_048_576, forMs + 100),
  ]);
  return { idle, during, bytesPerSecond: (bytes * 1000) / tookMs };
}

/**
 * Measures requests on one channel while another is saturated between the same two processes. The programs take turns.
 */
export async function measureChannels({
  quick,
  rounds: count = quick ? 1 : 7,
  say,
}: Scope): Promise<readonly DisturbedFigures[]> {
  await using transport = await Pair.open("transport");
  await using bare = await Pair.open("bare");
  const forMs = quick ? 500 : 2500;
  const sides: readonly { readonly pair: Pair; readonly what: string; readonly rounds: BulkRound[] }[] = [
    { pair: transport, what: "a bulk transfer, same processes", rounds: [] },
    { pair: bare, what: "the bare program, likewise", rounds: [] },
  ];
  for (const { pair } of sides) await besideBulk(pair, forMs);
  for (let number = 1; number <= count; number += 1) {
    for (const { pair, rounds } of sides) {
      const round = await besideBulk(pair, forMs);
      rounds.push(round);
      const [before, beside] = [round.idle, round.during].map(({ p99Ms }) => p99Ms.toFixed(2));
      say(`${pair.name}, round ${number}: p99 ${before} ms idle, ${beside} ms during bulk`);
    }
  }
  return sides.map(({ what, rounds }) => {
    const rate = median(rounds.map(({ bytesPerSecond }) => bytesPerSecond));
    return figuresOf(what, `${Math.round(rate / 1e6)} MB/s`, rounds);
  });
}

const attacks: Readonly<Record<Attack, string>> = {
  strangers: "strangers: TLS handshakes with keys that are not admitted, and bytes that are no TLS",
  member: "an admitted peer: random frames, connection after connection",
};

/** The effect of attacks on a listener and on a well-behaved peer. */
export interface HostileFigures extends DisturbedFigures {
  readonly attack: Attack;
  readonly attempts: AttackResult;
  /** Growth of the listener's resident memory over all attacks. */
  readonly grownBytes: number;
}

async function underAttack(pair: Pair, attacker: Member, attack: Attack, scope: Scope): Promise<HostileFigures> {
  const forMs = scope.quick ? 500 : 3000;
  const seed = new Uint8Array(32).fill(attack === "member" ? 3 : 4);

  await pair.client.call("pace", everyMs, forMs);
  const rounds: Round[] = [];
  const total = { connections: 0, frames: 0 };
  const before = pair.server.residentBytes;
  for (let round = 1; round <= (scope.rounds ?? (scope.quick ? 1 : 5)); round += 1) {
    const idle = await pair.client.call("pace", everyMs, forMs);
    await attacker.call("beginAttack", seed, pair.place, attack);
    const during = await pair.client.call("pace", everyMs, forMs);
    const attempts = await attacker.call("endAttack");
    rounds.push({ idle, during });
    total.connections += attempts.connections;
    total.frames += attempts.frames;
    scope.say(`${attack}, round ${round}: p99 ${idle.p99Ms.toFixed(2)} ms idle, ${during.p99Ms.toFixed(2)} ms during`);
  }
  const grownBytes = pair.server.residentBytes - before;
  const perSecond = (total.connections * 1000) / (forMs * rounds.length);
  const beside = `${Math.round(perSecond)} connections/s`;
  return { ...figuresOf(attacks[attack], beside, rounds), attack, attempts: total, grownBytes };
}

/** Measures a well-behaved peer's requests while a separate process attacks the listener at full speed. */
export async function measureHostile(scope: Scope): Promise<readonly HostileFigures[]> {
  await using attacker = startMember();
  const seed = new Uint8Array(32).fill(3);
  const member = await attacker.call("open", "transport", seed);
  await using pair = await Pair.open("transport", [member]);
  const figures: HostileFigures[] = [];
  for (const attack of ["strangers", "member"] as const) figures.push(await underAttack(pair, attacker, attack, scope));
  return figures;
}
