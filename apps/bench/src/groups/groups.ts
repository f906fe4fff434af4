import { pause } from "../host.ts";
import type { LoadResult } from "../load.ts";
import type { Scope } from "../scope.ts";
import { median, medians } from "../statistics.ts";
import { figure, markdownTable, mebibytes, ratio, words } from "../table.ts";
import { Fleet } from "./fleet.ts";
import type { Usage } from "./member.ts";

const callers = 100;
const payloadBytes = 256;
/** Time for groups to quiesce, and for the JIT and garbage collector to settle. */
const settleMs = 3000;

/** Total resource usage per second of three idle processes. */
export interface IdleCost {
  /** CPU seconds per second. */
  readonly cpu: number;
  readonly frames: number;
  readonly bytes: number;
}

/** Commit throughput of three processes, with callers in the leaders' processes. */
export interface FleetLoad {
  readonly perSecond: number;
  /** The highest value among the processes. */
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly failed: number;
  readonly cpuSecondsPer100k: number;
}

/** One fleet's medians over all turns. */
export interface FleetFigures {
  readonly name: string;
  readonly groups: number;
  readonly idle: IdleCost;
  readonly idleTurns: readonly IdleCost[];
  /** Median over the turns of this fleet's CPU to that of the first one in the same turn. */
  readonly cpuRatio: number;
  readonly load: FleetLoad;
  readonly residentBytes: number;
}

interface Taken {
  readonly idle: IdleCost[];
  readonly load: FleetLoad[];
}

async function idleTurn(fleet: Fleet, turnMs: number): Promise<IdleCost> {
  const beganMs = performance.now();
  const before = await fleet.usage();
  await pause(turnMs);
  const after = await fleet.usage();
  const seconds = (performance.now() - beganMs) / 1000;
  const rate = (pick: (usage: Usage) => number): number => (pick(after) - pick(before)) / seconds;
  return {
    cpu: rate((usage) => usage.cpuSeconds),
    frames: rate((usage) => usage.sentFrames),
    bytes: rate((usage) => usage.sentBytes),
  };
}

async function loadTurn(fleet: Fleet, quick: boolean): Promise<FleetLoad> {
  const before = await fleet.usage();
  const timing = quick ? { warmUpMs: 200, measureMs: 600 } : { warmUpMs: 500, measureMs: 2000 };
  const results = await fleet.load({ callers, payloadBytes, ...timing });
  const { cpuSeconds } = await fleet.usage();
  const sum = (pick: (result: LoadResult) => number): number => results.reduce((all, each) => all + pick(each), 0);
  const operations = sum((each) => each.allOperations);
  return {
    perSecond: sum((each) => each.perSecond),
    p50Ms: Math.max(...results.map((each) => each.p50Ms)),
    p99Ms: Math.max(...results.map((each) => each.p99Ms)),
    failed: sum((each) => each.failed),
    cpuSecondsPer100k: ((cpuSeconds - before.cpuSeconds) * 100_000) / Math.max(1, operations),
  };
}

function figuresOf(fleet: Fleet, { idle, load }: Taken, reference: readonly IdleCost[]): FleetFigures {
  return {
    name: fleet.name,
    groups: fleet.groups,
    idle: medians(idle),
    idleTurns: idle,
    cpuRatio: median(idle.map(({ cpu }, turn) => cpu / (reference[turn]?.cpu ?? Number.NaN))),
    load: medians(load),
    residentBytes: fleet.residentBytes,
  };
}

/**
 * Measures the idle cost of 1 and 100 groups against one `raft` group, and the throughput of 100 callers on each. The
 * three fleets of three processes run side by side and are measured in turn.
 */
export async function measureGroups({ quick, say }: Pick<Scope, "quick" | "say">): Promise<readonly FleetFigures[]> {
  await using stack = new AsyncDisposableStack();
  const fleets = [
    stack.use(await Fleet.open("one of raft", { alone: true })),
    stack.use(await Fleet.open("1 on a host", { groups: 1 })),
    stack.use(await Fleet.open("100 on a host", { groups: 100 })),
  ];
  const taken = fleets.map((): Taken => ({ idle: [], load: [] }));
  // Warm up the JIT.
  for (const fleet of fleets) await loadTurn(fleet, quick);
  for (let turn = 1; turn <= (quick ? 2 : 3); turn += 1) {
    for (const [at, fleet] of fleets.entries()) taken[at]?.load.push(await loadTurn(fleet, quick));
    for (const fleet of fleets) await fleet.whole();
    await pause(settleMs);
    for (const [at, fleet] of fleets.entries()) taken[at]?.idle.push(await idleTurn(fleet, quick ? 2000 : 8000));
    const told = fleets.map(({ name }, at) => {
      const { idle, load } = taken[at] as Taken;
      return `${name} ${figure((idle.at(-1)?.cpu ?? 0) * 1000, 1)} ms/s idle, ${figure(load.at(-1)?.perSecond)} commits/s`;
    });
    say(`turn ${turn}: ${told.join("; ")}`);
  }
  return fleets.map((fleet, at) => figuresOf(fleet, taken[at] as Taken, taken[0]?.idle ?? []));
}

/** The figures as a table. */
export function groupsTable(fleets: readonly FleetFigures[]): string {
  const [first] = fleets;
  const rows = fleets.map(({ name, idle, cpuRatio, load, residentBytes }) => [
    name,
    `${figure(idle.cpu * 1000, 1)} ms/s`,
    ratio(cpuRatio),
    `${figure(idle.frames)}/s`,
    `${figure(idle.bytes / 1024, 1)} KiB/s`,
    `${figure(load.perSecond)}/s`,
    ratio(first && load.perSecond / first.load.perSecond),
    `${figure(load.p50Ms, 1)} / ${figure(load.p99Ms, 1)} ms`,
    figure(load.cpuSecondsPer100k, 2),
    mebibytes(residentBytes),
  ]);
  const idle = ["idle CPU", "to the first", "frames", "bytes"];
  const load = ["commits, 100 callers", "to the first", "p50 / p99", "CPU s per 100k"];
  return markdownTable([words("groups"), ...idle, ...load, "RSS of all three"], rows);
}
