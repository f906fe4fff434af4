import { InvariantViolation } from "../violation.ts";
import { injectFault } from "../workloads/chaos.ts";
import type { Machine } from "../workloads/machine.ts";
import type { WorkloadWorld } from "../workloads/world.ts";
import { VolumeOperator } from "./operator.ts";
import { Storage, writerPod } from "./storage.ts";

const recoveryMs = 60_000;
const failoverMs = 30_000;
/** A standby is replaced two minutes after its loss. */
const replacementMs = 180_000;

/** A standby volume in the world of the workload simulation. */
export class Scenario {
  readonly storage: Storage;
  readonly #world: WorkloadWorld;
  readonly #operator: VolumeOperator;

  constructor(world: WorkloadWorld) {
    this.#world = world;
    this.#operator = new VolumeOperator(world);
    this.storage = new Storage(world, this.#operator.maxLossMs);
    world.startVolumes = (parts) => this.storage.start(parts);
    world.onRestore = () => (this.storage.history.isExcused = true);
  }

  async run(chaosMs: number): Promise<void> {
    await this.#world.found();
    await this.#operator.apply();
    await this.#injectFaults(chaosMs);
    await this.#heal();
    await this.#losePrimary();
  }

  get #writer(): Machine | undefined {
    return this.#world.members.find(({ name }) => this.#world.runs(writerPod, name));
  }

  /** Half of the faults hit the writer's machine, and many outlast a session. */
  async #injectFaults(durationMs: number): Promise<void> {
    const world = this.#world;
    const { random, time } = world;
    await world.pass(random.below(10_000));
    await world.backUp();
    for (const endMs = time.monotonicMs() + durationMs; time.monotonicMs() < endMs;) {
      await world.pass(200 + random.below(random.pick([500, 6_000, 25_000])));
      if (random.chance(0.1)) world.elect();
      if (random.chance(this.storage.links.blocksCopies ? 0.25 : 0.08))
        this.storage.links.blocksCopies = !this.storage.links.blocksCopies;
      if (random.chance(0.15)) await this.#operator.move(random.pick(world.members).name);
      if (random.chance(0.1)) await this.#operator.deleteWriter({ withClaim: false });
      const machine = (random.chance(0.5) ? this.#writer : undefined) ?? random.pick(world.members);
      await injectFault(world, machine, random.below(random.pick([8_000, 30_000, 30_000])));
    }
  }

  /** An operator is needed only after a restore, or if a machine was removed. */
  async #heal(): Promise<void> {
    const world = this.#world;
    const runs = (): boolean => this.#writer !== undefined;
    this.storage.links.blocksCopies = false;
    await world.heal();
    await this.#operator.cancelMove();
    const mayNeedOperator = world.totals.removals > 0 || this.storage.history.isExcused;
    if (mayNeedOperator && !(await this.#until(runs, recoveryMs))) {
      this.storage.history.isExcused = true;
      await this.#operator.acceptLoss();
      this.storage.mayDelete = world.totals.removals > 0 && !(await this.#until(runs, recoveryMs));
      if (this.storage.mayDelete) await this.#operator.deleteWriter({ withClaim: true });
    }
    await this.#require("runs-again", "the writer does not run", runs, recoveryMs);
    await world.pass(10_000);
    await this.#requireCopies();
    this.storage.history.isExcused = false;
  }

  async #losePrimary(): Promise<void> {
    const world = this.#world;
    world.note("world", "loses the primary for good");
    this.#writer?.powerOff();
    if (this.#operator.maxLossMs === 0) {
      await world.pass(failoverMs);
      this.storage.history.isExcused = true;
      await this.#operator.acceptLoss();
    }
    await this.#require("fails-over", "no standby took over", () => this.#writer !== undefined, failoverMs);
    await world.pass(1_000);
    await this.#requireCopies();
  }

  #requireCopies(): Promise<void> {
    const { latest } = this.storage.history;
    const machines = this.#world.members.filter(({ isOn }) => isOn);
    const wanted = Math.min(1 + this.#operator.copies, machines.length);
    const isCopied = (): boolean => machines.filter(({ name }) => this.storage.has(name, latest)).length >= wanted;
    return this.#require("copies", `write ${latest} is not on ${wanted} machines`, isCopied, replacementMs);
  }

  async #until(condition: () => boolean, withinMs: number): Promise<boolean> {
    for (let waitedMs = 0; !condition() && waitedMs < withinMs; waitedMs += 500) await this.#world.pass(500);
    return condition();
  }

  async #require(invariant: string, failure: string, condition: () => boolean, withinMs: number): Promise<void> {
    if (await this.#until(condition, withinMs)) return;
    throw new InvariantViolation(invariant, `${failure}: ${await this.#operator.describe()}`);
  }
}
