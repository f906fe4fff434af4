/** Compared programs take turns in rounds, so that background load affects all of them alike. */
import { closely, until } from "@revoada/harness";
import { pause } from "./host.ts";
import type { PeerProcess } from "./peer-process.ts";
import type { LoadOptions, LoadResult } from "./load.ts";
import { median, medians } from "./statistics.ts";

/** The measurements of one program in one turn. */
export interface Turn extends LoadResult {
  /** CPU seconds per 100,000 operations: of the leader, and of all members. */
  readonly leaderCpuSeconds: number;
  readonly allCpuSeconds: number;
  /** CPU time of the client process, if it is not a member. */
  readonly callerCpuSeconds?: number;
  /** Resident bytes of the largest member, afterwards. */
  readonly residentBytes: number;
}

/** A process whose CPU time and memory are measured. */
export type Member = Pick<PeerProcess, "cpuSeconds" | "residentBytes">;

export function cpuSecondsOfAll(members: readonly Member[]): number {
  return members.reduce((sum, member) => sum + member.cpuSeconds, 0);
}

/** Waits until the members together use less than a third of a core. */
export async function untilIdle(members: readonly Member[], sampleMs: number): Promise<void> {
  await until(
    "the end of background work",
    async () => {
      const beforeSeconds = cpuSecondsOfAll(members);
      await pause(sampleMs);
      return 1_000 * (cpuSecondsOfAll(members) - beforeSeconds) < sampleMs / 3 || undefined;
    },
    closely(600_000),
  );
}

/** One of the programs that take turns. */
export interface Program {
  readonly name: string;
  /** The current members, the leader first. */
  members(): Promise<readonly Member[]>;
  /** The load generator, if it is a separate process. */
  readonly caller?: Member;
  load(options: LoadOptions): Promise<LoadResult>;
}

/** One turn of one program. */
async function takeTurn(program: Program, options: LoadOptions): Promise<Turn> {
  const members = await program.members();
  const before = members.map((member) => member.cpuSeconds);
  const callerBefore = program.caller?.cpuSeconds;
  const result = await program.load(options);
  const per = 100_000 / Math.max(result.allOperations, 1);
  const used = members.map((member, at) => (member.cpuSeconds - (before[at] ?? 0)) * per);
  return {
    ...result,
    leaderCpuSeconds: used[0] ?? Number.NaN,
    allCpuSeconds: used.reduce((sum, each) => sum + each, 0),
    ...(program.caller !== undefined && callerBefore !== undefined
      ? { callerCpuSeconds: (program.caller.cpuSeconds - callerBefore) * per }
      : {}),
    residentBytes: Math.max(...members.map((member) => member.residentBytes)),
  };
}

/** The medians over all rounds of one program under one load. */
export interface Standing extends Turn {
  readonly rounds: readonly number[];
  /** Median over the rounds of this program's operations per second to another's in the same round, by the other's name. */
  readonly ratios: Readonly<Record<string, number>>;
  /** This program's p99 to another's in the same round, round by round, by the other's name. */
  readonly p99Ratios?: Readonly<Record<string, readonly number[]>>;
}

/** The results of all programs under one load. */
export interface Comparison {
  readonly callers: number;
  readonly payloadBytes: number;
  readonly standings: Readonly<Record<string, Standing>>;
}

/** Puts the rounds of all programs under one load together. Each element of `rounds` holds one turn of each program. */
export function compare(
  load: Pick<LoadOptions, "callers" | "payloadBytes">,
  rounds: readonly Readonly<Record<string, Turn>>[],
): Comparison {
  const names = Object.keys(rounds[0] ?? {});
  const standings: Record<string, Standing> = {};
  for (const name of names) {
    const turns = rounds.map((round) => round[name] as Turn);
    const others = names.filter((other) => other !== name);
    const byRound = (figure: "perSecond" | "p99Ms", other: string): readonly number[] =>
      rounds.map((round) => (round[name] as Turn)[figure] / (round[other] as Turn)[figure]);
    standings[name] = {
      ...medians(turns),
      rounds: turns.map((turn) => turn.perSecond),
      ratios: Object.fromEntries(others.map((other) => [other, median(byRound("perSecond", other))])),
      p99Ratios: Object.fromEntries(others.map((other) => [other, byRound("p99Ms", other)])),
    };
  }
  return { callers: load.callers, payloadBytes: load.payloadBytes, standings };
}

/** The number of rounds, and a time limit after which none is started. */
export interface Rounds {
  readonly rounds: number;
  readonly withinMs: number;
  /** Unmeasured load on each program before the first round. Default: 2,000. */
  readonly firstWarmUpMs?: number;
}

/** Runs every load on every program in turns, for at least one round. The order rotates, because the first program follows the heaviest load. */
export async function takeTurns(
  programs: readonly Program[],
  loads: readonly LoadOptions[],
  { rounds, withinMs, firstWarmUpMs = 2000 }: Rounds,
  say: (line: string) => void,
): Promise<readonly Comparison[]> {
  const endMs = performance.now() + withinMs;
  // An unmeasured turn warms up the JIT compiler.
  const heaviest = loads.at(-1);
  if (heaviest !== undefined)
    for (const program of programs) await takeTurn(program, { ...heaviest, warmUpMs: firstWarmUpMs });
  const taken: Record<string, Turn>[][] = loads.map(() => []);
  for (let round = 1, tookMs = 0; round <= rounds; round += 1) {
    const beganMs = performance.now();
    if (round > 1 && beganMs + tookMs > endMs) {
      say(`no time for more than ${round - 1} of ${rounds} rounds`);
      break;
    }
    const first = programs.length - ((round - 1) % programs.length);
    const order = [...programs.slice(first), ...programs.slice(0, first)];
    for (const [at, load] of loads.entries()) {
      const turns: Record<string, Turn> = {};
      for (const program of order) turns[program.name] = await takeTurn(program, load);
      taken[at]?.push(turns);
      const told = programs.map(({ name }) => `${name} ${Math.round(turns[name]?.perSecond ?? 0)}/s`);
      say(`round ${round}/${rounds}, ${load.callers} callers, ${load.payloadBytes} B: ${told.join(", ")}`);
    }
    tookMs = performance.now() - beganMs;
  }
  return loads.map((load, at) => compare(load, taken[at] ?? []));
}
