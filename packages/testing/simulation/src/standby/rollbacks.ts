import type { RollbackOrder } from "@revoada/standby/internal";
import { listPoints, rollBack, takePoint } from "@revoada/standby/internal/testing";
import { isDefect } from "@revoada/utils";
import type { Machine } from "../workloads/machine.ts";
import type { WorkloadWorld } from "../workloads/world.ts";
import { type Storage, writerPod } from "./storage.ts";

const claim = { namespace: "default", name: `data-${writerPod}` };
const steps = ["start", "stopping", "keeping", "commit", "committed"] as const;
const parties = ["caller", "leader", "primary", "standbys", "all"] as const;

type Step = (typeof steps)[number];

/** A command that runs in a daemon, and never ends if that dies. */
export interface Command {
  outcome?: "done" | "failed";
}

/** Takes points and rolls the volume back, as `revoada volume` does. `History` judges what the program then finds. */
export class Rollbacks {
  readonly #world: WorkloadWorld;
  readonly #storage: Storage;
  #orders = 0;

  constructor(world: WorkloadWorld, storage: Storage) {
    this.#world = world;
    this.#storage = storage;
  }

  /** Among other faults, and without waiting for the outcome. */
  mayStart(caller: Machine): void {
    if (!caller.hasDaemon) return;
    const draw = this.#world.random.float();
    if (draw < 0.3) this.take(caller);
    else if (draw < 0.5) this.order()(caller);
  }

  take(caller: Machine): Command {
    return this.#run(caller, async () => {
      await takePoint(await this.#storage.commandOn(caller.name), claim, { reason: "manual" });
    });
  }

  /** Returns a function that gives the same order each time. Its point is any that the history has at the first, or another if that has expired. */
  order(): (caller: Machine, onStep?: (step: Step) => void) => Command {
    this.#orders += 1;
    const id = `order-${this.#orders}`;
    let to: number | undefined;
    return (caller, onStep = () => undefined) =>
      this.#run(caller, async () => {
        const context = await this.#storage.commandOn(caller.name);
        const { points } = await listPoints(context, claim);
        if (points.length > 0 && points.every(({ number }) => number !== to))
          to = this.#world.random.pick(points).number;
        this.#world.note(caller.name, `rolls the volume back to point ${to} as ${id}`);
        onStep("start");
        await rollBack(context, claim, { id, to: to ?? 0, ...reporting(onStep) });
        onStep("committed");
      });
  }

  /** Runs an order, and kills one party at one of its steps. The result is done once it has. */
  crash(order: ReturnType<Rollbacks["order"]>, primary: Machine): Command {
    const { random, time, members, log } = this.#world;
    const caller = random.pick(members);
    // The worst moment: the commit is decided, and no disk has followed it yet.
    const isWorst = random.chance(0.3);
    const step = isWorst ? "committed" : random.pick(steps);
    const party = isWorst ? "primary" : random.pick(parties);
    const victims = {
      caller: [caller],
      leader: members.filter(({ name }) => name === log.leader?.name),
      primary: [primary],
      standbys: members.filter((machine) => machine !== primary),
      all: members,
    }[party];
    const losesPower = random.chance(0.7);
    const command: Command = {};
    const kill = (): void => {
      this.#world.note("world", `kills the ${party} of a rollback at the step ${step}`);
      for (const machine of victims) machine[losesPower ? "powerOff" : "killDaemon"]();
      command.outcome = "done";
    };
    const delayMs = random.below(random.pick([1, 20, 300, 2_000]));
    let isDue = true;
    order(caller, (reached) => {
      if (reached !== step || !isDue) return;
      isDue = false;
      time.schedule(delayMs, kill);
    });
    return command;
  }

  #run(caller: Machine, work: () => Promise<void>): Command {
    const command: Command = {};
    work().then(
      () => (command.outcome = "done"),
      (error: unknown) => {
        command.outcome = "failed";
        this.#world.note(caller.name, `is refused: ${String(error)}`);
        if (isDefect(error)) this.#world.monitor.fail("no-defect", String(error));
      },
    );
    return command;
  }
}

function reporting(onStep: (step: Step) => void): Pick<RollbackOrder, "onStep" | "alongside"> {
  return {
    onStep(line) {
      const step = steps.find((one) => line.startsWith(one));
      if (step !== undefined) onStep(step);
    },
    async alongside() {
      onStep("commit");
      return { expect: [], writes: [] };
    },
  };
}
