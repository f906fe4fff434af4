/** Compares an API with its peer as a control plane is used: a quiet minute, a few bursts, and only then lasting load. */
import { pause } from "../host.ts";
import { packagedCommand } from "../packaged.ts";
import { Worker } from "../processes.ts";
import type { Scope } from "../scope.ts";
import { figure, mebibytes } from "../table.ts";
import { cpuSecondsOfAll, type Program, type Standing, takeTurns, untilIdle } from "../turns.ts";
import type * as Caller from "./caller.ts";
import { valueBytes } from "./clients.ts";
import type { Operation, Plan, System } from "./plan.ts";
import { burstsTable, type Result, type Row } from "./table.ts";

const quietMs = 60_000;
const bursts = 3;
const idleSampleMs = 300;

interface Contender extends System {
  readonly name: string;
  /** Each has its own, so that none finds a client that another has warmed up. */
  readonly caller: Worker<typeof Caller>;
}

/** One operation within one burst. */
interface Sample {
  readonly contender: Contender;
  readonly operation: Operation;
  readonly isFirst: boolean;
  readonly perSecond: number;
  readonly cpuSeconds: number;
}

async function startContenders(plan: Plan, stack: AsyncDisposableStack, { before }: Scope): Promise<Contender[]> {
  const systems = new Map<string, System>();
  systems.set("Revoada", await plan.startOurs(stack, packagedCommand()));
  systems.set(plan.peerName, await plan.startPeer(stack));
  if (before !== undefined) systems.set("before", await plan.startOurs(stack, packagedCommand(before)));
  const module = new URL("./caller.ts", import.meta.url);
  return [...systems].map(([name, system]) => ({ ...system, name, caller: stack.use(new Worker(module)) }));
}

async function takeBurst(contender: Contender, { operations }: Plan, isFirst: boolean): Promise<readonly Sample[]> {
  const { caller, access, members } = contender;
  if (isFirst) await caller.call("connect", access);
  const samples: Sample[] = [];
  for (const operation of operations) {
    const { verb, count, callers, hasBackgroundWork = false } = operation;
    const beforeSeconds = cpuSecondsOfAll(members);
    const perSecond = await caller.call("burst", verb, count, callers);
    if (hasBackgroundWork) await untilIdle(members, idleSampleMs);
    const cpuSeconds = (cpuSecondsOfAll(members) - beforeSeconds) / count;
    samples.push({ contender, operation, isFirst, perSecond, cpuSeconds });
  }
  return samples;
}

/** Several bursts count as one: all their requests, over all their time. */
function burstResults(contenders: readonly Contender[], samples: readonly Sample[]): readonly Result[] {
  return contenders.map((contender) => {
    const own = samples.filter((sample) => sample.contender === contender);
    return {
      rates: [own.length / own.reduce((sum, { perSecond }) => sum + 1 / perSecond, 0)],
      cpuSeconds: own.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0) / own.length,
    };
  });
}

function programOf({ name, members, caller }: Contender, { verb, hasBackgroundWork = false }: Operation): Program {
  return {
    name,
    members: async () => members,
    async load(options) {
      const result = await caller.call("load", verb, options);
      if (result.failed > 0) throw new Error(`${result.failed} calls of ${verb} failed at ${name}`);
      if (hasBackgroundWork) await untilIdle(members, idleSampleMs);
      return result;
    },
  };
}

async function lastingResults(
  contenders: readonly Contender[],
  operation: Operation,
  rounds: number,
  say: Scope["say"],
): Promise<readonly Result[]> {
  const { callers, turnMs } = operation;
  const [comparison] = await takeTurns(
    contenders.map((contender) => programOf(contender, operation)),
    [{ callers, payloadBytes: valueBytes, warmUpMs: 100, measureMs: turnMs }],
    { rounds, withinMs: 300_000, firstWarmUpMs: turnMs / 2 },
    (line) => say(`${operation.name}, ${line}`),
  );
  return contenders.map(({ name }) => {
    const standing = comparison?.standings[name] as Standing;
    return { rates: standing.rounds, cpuSeconds: standing.allCpuSeconds / 100_000 };
  });
}

function memoryOf({ name, members }: Contender): string {
  return `${name} ${mebibytes(members.reduce((sum, { residentBytes }) => sum + residentBytes, 0))}`;
}

/** All systems run throughout, share the quiet minute, and take turns. */
export async function compareWithPeer(plan: Plan, scope: Scope): Promise<string> {
  const { quick, rounds = quick ? 1 : plan.rounds, say } = scope;
  await using stack = new AsyncDisposableStack();
  const contenders = await startContenders(plan, stack, scope);
  say("all systems have started");
  await pause(quick ? 1_000 : quietMs);
  const quietMemory = contenders.map(memoryOf).join(", ");
  const samples: Sample[] = [];
  for (let burst = 1; burst <= (quick ? 2 : bursts); burst += 1) {
    for (const contender of contenders) {
      const taken = await takeBurst(contender, plan, burst === 1);
      const rates = taken.map(({ operation, perSecond }) => `${operation.verb} ${figure(perSecond)}/s`);
      say(`burst ${burst}, ${contender.name}: ${rates.join(", ")}`);
      samples.push(...taken);
    }
  }
  const rows: Row[] = [];
  for (const operation of plan.operations) {
    const first = samples.filter((sample) => sample.operation === operation && sample.isFirst);
    const later = samples.filter((sample) => sample.operation === operation && !sample.isFirst);
    rows.push(
      { operation, phase: "first burst", results: burstResults(contenders, first) },
      { operation, phase: "later bursts", results: burstResults(contenders, later) },
      { operation, phase: "lasting load", results: await lastingResults(contenders, operation, rounds, say) },
    );
  }
  const memory = `Memory of all servers before the bursts: ${quietMemory}. At the end: ${contenders.map(memoryOf).join(", ")}.`;
  return `${burstsTable(plan.peerName, rows)}\n\n${memory}`;
}
