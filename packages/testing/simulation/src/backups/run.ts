/** Random writes, faults and commands. The model is checked after each. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupCallOptions } from "@revoada/backup";
import type { BackupRetention } from "@revoada/backup/internal";
import { isFabricError } from "@revoada/fabric";
import { type SeededRandom, seededRandom } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { dayMs, messageOf, waitAtMost } from "@revoada/utils";
import { type Outcome, type Violation, violationOf } from "../outcome.ts";
import { type Counts, emptyCounts } from "../totals.ts";
import { Trace } from "../trace.ts";
import { InvariantViolation, require } from "../violation.ts";
import { BackupModel } from "./model.ts";
import type { Program } from "./program.ts";
import { BackupWorld } from "./world.ts";

const weights = {
  backup: 9,
  loss: 2,
  newVolume: 2,
  annotation: 1,
  intruder: 1,
  fill: 2,
  enlarge: 1,
  retention: 2,
  interruption: 2,
  slowHook: 2,
  deletion: 1,
};
type Step = keyof typeof weights;
const steps = Object.entries(weights).flatMap(([step, weight]) => Array.from({ length: weight }, () => step as Step));
const outcomes = ["whole", "partial", "full", "interrupted", "preempted", "deleted", "restores"] as const;
const styles = ["plain", "hooked", "unfrozen"] as const;
/** Real time, after which a restore counts as blocked. */
const blockedMs = 40_000;

export interface BackupRunOptions {
  readonly seed: number;
  readonly steps: number;
}

class Operator {
  readonly totals: Counts<Step | (typeof outcomes)[number]> = emptyCounts([...steps, ...outcomes]);
  readonly #world: BackupWorld;
  readonly #model: BackupModel;
  readonly #random: SeededRandom;
  #keep: BackupRetention = { last: 1, daily: 0, weekly: 0, monthly: 0 };

  constructor(world: BackupWorld, model: BackupModel, random: SeededRandom) {
    this.#world = world;
    this.#model = model;
    this.#random = random;
  }

  backup(): Promise<string> {
    return this.#create();
  }

  loss(): string {
    const program = this.#anyProgram();
    program.lose();
    return program.uid;
  }

  async newVolume(): Promise<string> {
    const lost = [...this.#world.programs.values()].filter(({ isLost }) => isLost);
    for (const { claim, style } of lost) await this.#world.provision(claim, style);
    return lost.map(({ claim }) => claim).join();
  }

  async annotation(): Promise<string> {
    const program = this.#anyProgram();
    program.style = this.#random.pick(styles);
    await this.#world.publish(program);
    return `${program.uid} ${program.style}`;
  }

  async intruder(): Promise<string> {
    const program = this.#anyProgram();
    program.hasIntruder = true;
    const outcome = await this.#create();
    await this.#model.check();
    program.hasIntruder = false;
    return `${program.uid} ${outcome}`;
  }

  fill(): string {
    const freeBytes = this.#random.pick([0, 0, 100_000, 300_000]);
    writeFileSync(join(this.#world.repository, "capacity"), `${this.#model.usedBytes() + freeBytes}\n`);
    return `${freeBytes} free`;
  }

  enlarge(): string {
    rmSync(join(this.#world.repository, "capacity"), { force: true });
    return "";
  }

  async retention(): Promise<string> {
    this.#keep = { ...this.#keep, last: this.#random.pick([1, 1, 3]), daily: this.#random.pick([0, 0, 2]) };
    await this.#world.backups.configure({ keep: this.#keep });
    return JSON.stringify(this.#keep);
  }

  /** The daemon stops, or the caller gives up, at some step of a backup. */
  async interruption(): Promise<string> {
    const caller = new AbortController();
    const stopsDaemon = this.#random.chance(0.5);
    let left = this.#random.below(10);
    let restarted: Promise<void> | undefined;
    const onProgress = (): void => {
      left -= 1;
      if (left !== -1) return;
      if (stopsDaemon) restarted = this.#world.restart();
      else caller.abort();
    };
    const outcome = await this.#create({ onProgress, signal: caller.signal }, () => left < 0);
    await restarted;
    return outcome;
  }

  /** A restore comes while hooks hang. */
  async slowHook(): Promise<string> {
    const world = this.#world;
    const whole = (await world.backups.list()).findLast(({ state }) => state === "whole");
    if (whole === undefined) return "nothing to restore";
    const begun = Promise.withResolvers<true>();
    const released = Promise.withResolvers<void>();
    world.onHook = () => {
      begun.resolve(true);
      return released.promise;
    };
    let hangs = false;
    const backup = this.#create({}, () => hangs);
    try {
      hangs = (await Promise.race([begun.promise, backup])) === true;
      if (!hangs) return await backup;
      const restore = world.restore(whole.id, this.#anyProgram().claim).then(() => "restored", messageOf);
      const answer = await waitAtMost(blockedMs, restore, { clock: systemClock() });
      require(answer === "restored", "restore-never-waits", () => answer ?? "it hangs");
      this.totals.preempted += 1;
      return await backup;
    } finally {
      released.resolve();
    }
  }

  async deletion(): Promise<string> {
    const listed = await this.#world.backups.list();
    if (listed.length === 0) return "nothing to delete";
    const { id } = this.#random.pick(listed);
    const force = this.#random.chance(0.5);
    try {
      await this.#world.backups.delete({ ids: [id], force });
    } catch (error) {
      if (!force && isFabricError(error, "BACKUP_REFUSED")) return `${id} refused`;
      throw error;
    }
    if (force) this.#model.forget(id);
    this.totals.deleted += 1;
    return id;
  }

  async #create(options: BackupCallOptions = {}, isInterrupted = (): boolean => false): Promise<string> {
    const outcome = await this.#world.backups.create({}, options).then(
      () => "whole" as const,
      (error: unknown) => {
        if (isInterrupted()) return "interrupted";
        if (isFabricError(error, "BACKUP_PARTIAL")) return "partial";
        if (isFabricError(error, "BACKUP_FULL")) return "full";
        throw new InvariantViolation("backup-succeeds", messageOf(error));
      },
    );
    if (outcome === "full") await this.#model.checkFull(this.#keep);
    this.totals[outcome] += 1;
    return outcome;
  }

  #anyProgram(): Program {
    return this.#random.pick([...this.#world.programs.values()]);
  }
}

export async function runBackupSeed({ seed, steps: count }: BackupRunOptions): Promise<Outcome> {
  const random = seededRandom(seed);
  await using world = await BackupWorld.open(
    { "shop/db": "hooked", "shop/files": "plain", "team/db": "unfrozen" },
    seed,
  );
  const model = new BackupModel(world);
  const operator = new Operator(world, model, random);
  const trace = new Trace();
  let virtualMs = 0;
  let violation: Violation | undefined;
  try {
    await operator.retention();
    for (let done = 0; done < count; done += 1) {
      const pauseMs = 1 + random.below(dayMs / 2);
      virtualMs += pauseMs;
      world.clock.jumpWall(pauseMs);
      for (const program of world.programs.values()) if (random.chance(0.7)) program.write();
      const step = random.pick(steps);
      operator.totals[step] += 1;
      trace.record(virtualMs, step, await operator[step]());
      await model.check();
      if (world.defect !== undefined) throw world.defect;
    }
  } catch (error) {
    violation = violationOf(error, trace.latest());
  }
  return {
    seed,
    virtualMs,
    violation,
    totals: { ...operator.totals, restores: model.restores },
    traceHash: trace.digest(),
  };
}
