/** One round of a comparison: a new cluster of each build, and the same requests for all. */
import type * as Caller from "../bursts/caller.ts";
import type { Operation, OwnPlan, System } from "../bursts/plan.ts";
import { pause } from "../host.ts";
import { Worker } from "../processes.ts";
import { cpuSecondsOfAll, untilIdle } from "../turns.ts";
import { orderOf } from "./order.ts";

/** A daemon runs with V8's default flags for its first 15 s. */
const restMs = 17_000;
const idleSampleMs = 200;
/** The requests of a phase come in up to this many turns, so that all builds meet the same disturbances. */
const mostTurns = 8;

/** One operation in one phase. Cold requests are the first of their kind, which V8 has yet to compile. */
export interface Sample {
  readonly operation: Operation;
  readonly phase: "cold" | "warm";
  readonly requests: number;
  /** For all those requests, by build. */
  readonly cpuSeconds: readonly number[];
}

interface Contender extends System {
  readonly caller: Worker<typeof Caller>;
}

/** The clusters end with its disposal. */
export class Round implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack();
  readonly #contenders: Contender[] = [];
  readonly #plan: OwnPlan;
  readonly #index: number;
  #startedAtMs = 0;

  constructor(plan: OwnPlan, index: number) {
    this.#plan = plan;
    this.#index = index;
  }

  /** Takes the `revoada` command of each build. */
  async start(commands: readonly string[]): Promise<void> {
    for (const [build, command] of orderOf([...commands.entries()], this.#index, 0)) {
      const system = await this.#plan.startOurs(this.#stack, command);
      const caller = this.#stack.use(new Worker<typeof Caller>(new URL("../bursts/caller.ts", import.meta.url)));
      this.#contenders[build] = { ...system, caller };
    }
    this.#startedAtMs = performance.now();
  }

  /** A quick round has no rest, and only cold requests. */
  async measure(isQuick: boolean): Promise<readonly Sample[]> {
    if (!isQuick) await pause(Math.max(0, this.#startedAtMs + restMs - performance.now()));
    for (const { caller, access } of this.#contenders) await caller.call("connect", access);
    await this.#untilIdle();
    const samples: Sample[] = [];
    for (const phase of isQuick ? (["cold"] as const) : (["cold", "warm"] as const))
      for (const operation of this.#plan.operations) samples.push(await this.#takeTurns(operation, phase));
    return samples;
  }

  /** CPU time counts throughout, until all are at rest: followers, compilers and the store go on working after an answer. */
  async #takeTurns(operation: Operation, phase: Sample["phase"]): Promise<Sample> {
    const { verb, callers } = operation;
    const count = phase === "cold" ? operation.count : operation.warmCount;
    const turns = Math.min(mostTurns, Math.ceil(count / callers));
    const countOfTurn = Math.ceil(count / turns);
    const before = this.#cpuSeconds();
    for (let turn = 0; turn < turns; turn += 1)
      for (const { caller } of orderOf(this.#contenders, this.#index, turn))
        await caller.call("burst", verb, countOfTurn, callers);
    await this.#untilIdle();
    const cpuSeconds = this.#cpuSeconds().map((after, build) => after - (before[build] as number));
    return { operation, phase, requests: turns * countOfTurn, cpuSeconds };
  }

  #cpuSeconds(): readonly number[] {
    return this.#contenders.map(({ members }) => cpuSecondsOfAll(members));
  }

  async #untilIdle(): Promise<void> {
    if (this.#cpuSeconds().some(Number.isNaN)) throw new Error("a daemon has ended");
    const members = this.#contenders.flatMap((contender) => contender.members);
    await untilIdle(members, idleSampleMs);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}
