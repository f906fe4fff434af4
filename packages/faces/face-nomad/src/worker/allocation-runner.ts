import { sleep } from "@revoada/utils";
import { unmountMemory } from "@revoada/utils/runtime";
import { quote } from "../errors.ts";
import type { Assignment } from "../scheduler/environment.ts";
import type { Report } from "../scheduler/pods.ts";
import { toMs } from "../time.ts";
import { Checks } from "./checks.ts";
import { type AllocationContext, Sandbox } from "./sandbox.ts";
import { TaskRunner } from "./task-runner.ts";

const hookOf = ({ task }: TaskRunner): string => task.Lifecycle?.Hook ?? "main";
const isSidecar = ({ task }: TaskRunner): boolean => task.Lifecycle?.Sidecar === true;

/** Runs the tasks of an allocation in the order of their lifecycle hooks. */
export class AllocationRunner {
  readonly context: AllocationContext;
  readonly runners: readonly TaskRunner[];
  checks: Checks;
  readonly #exits = new Map<TaskRunner, Promise<void>>();
  #isStopping = false;

  constructor(context: AllocationContext) {
    this.context = context;
    for (const name of ["data", "logs", "tmp"]) context.directory.makeDirectory(`alloc/${name}`);
    this.runners = context.assignment.group.Tasks.map(({ Name }) => new TaskRunner(new Sandbox(context, Name)));
    this.checks = new Checks(context, this.runners);
  }

  report(): Report {
    return {
      tasks: Object.fromEntries(this.runners.map(({ task, record }) => [task.Name, record.state])),
      checksPass: this.checks.arePassing,
    };
  }

  /** Resolves once every task is dead. */
  async run(): Promise<void> {
    await Promise.all(
      this.#launch("prestart").map((runner) => (isSidecar(runner) ? runner.started : this.#exitOf([runner]))),
    );
    await Promise.all(this.#launch("main").map(({ started }) => started));
    this.#launch("poststart");
    await this.#exitOf(this.runners.filter((runner) => !isSidecar(runner)));
    for (const { record, isRunning } of this.runners)
      if (isRunning && !this.#isStopping) record.event("Main Tasks Dead", "Main tasks in the group died");
    await this.#killAll();
    await this.#exitOf(this.runners);
    await this.#exitOf(this.#launch("poststop"));
    const { agent, directory } = this.context;
    // The logs and the other files stay until the allocation is collected.
    if (!agent.signal.aborted)
      await unmountMemory({ below: directory.root }).catch((error: unknown) =>
        agent.logger.warn("failed to unmount the secrets of an allocation", { error }),
      );
  }

  updateInPlace(assignment: Assignment): void {
    this.context.assignment = assignment;
    if (this.#isStopping) return;
    this.checks.stop();
    this.checks = new Checks(this.context, this.runners);
  }

  async stop(skipsDelay: boolean): Promise<void> {
    if (this.#isStopping) return;
    this.#isStopping = true;
    if (!skipsDelay && this.#delayMs > 0) await sleep(this.#delayMs, this.context.agent);
    await this.#killAll(skipsDelay);
  }

  /** Stops the programs in the order of `stop`. The allocation has not ended, so poststop tasks do not run. */
  async shutDown(): Promise<void> {
    this.#isStopping = true;
    this.checks.stop();
    if (this.#delayMs > 0) await sleep(this.#delayMs, this.context.agent);
    const followers = this.runners.filter(({ task }) => !task.Leader);
    const waves = [
      this.runners.filter(({ task }) => task.Leader),
      followers.filter((runner) => !isSidecar(runner)),
      followers.filter(isSidecar),
    ];
    for (const wave of waves) await Promise.all(wave.map((runner) => runner.shutDown()));
  }

  get #delayMs(): number {
    const isServing = this.runners.some(({ isRunning }) => isRunning);
    return isServing ? toMs(this.context.assignment.group.ShutdownDelay ?? 0) : 0;
  }

  /** Fails all tasks at once. Poststop tasks do not run. */
  fail(failure: string): void {
    this.#isStopping = true;
    this.checks.stop();
    for (const runner of this.runners) void runner.kill({ skipsDelay: true, failure });
  }

  /** The named task, which must be running, or all running tasks. */
  running(name: string): readonly TaskRunner[] {
    const found = this.runners.filter(({ task, isRunning }) => isRunning && (name === "" || task.Name === name));
    if (found.length === 0) throw new Error("Task not running");
    return found;
  }

  /** `allTasks` also repeats the prestart and poststart tasks that have finished. */
  async restart(name: string, allTasks: boolean): Promise<void> {
    const running = this.running(name);
    const reason = `User requested ${allTasks ? "all tasks" : name === "" ? "running tasks" : "task"} to restart`;
    const revive = (hook: string): readonly TaskRunner[] => {
      const finished = this.runners.filter(
        (runner) => allTasks && !this.#isStopping && runner.isDead && hookOf(runner) === hook,
      );
      for (const runner of finished) {
        runner.revive(reason);
        this.#exits.set(runner, this.#runTask(runner));
      }
      return finished;
    };
    await this.#exitOf(revive("prestart"));
    await Promise.all(running.map((runner) => runner.restart(reason)));
    revive("poststart");
  }

  #launch(hook: string): readonly TaskRunner[] {
    const runners = this.runners.filter((runner) => hookOf(runner) === hook);
    for (const runner of runners) this.#exits.set(runner, this.#runTask(runner));
    return runners;
  }

  async #exitOf(runners: readonly TaskRunner[]): Promise<void> {
    for (const runner of runners) await this.#exits.get(runner);
  }

  /** A task that fails, and a leader that exits, take the other tasks with them. */
  async #runTask(runner: TaskRunner): Promise<void> {
    await runner.run();
    const { task, record } = runner;
    if (this.#isStopping || !(record.state.Failed || task.Leader)) return;
    for (const sibling of this.runners.filter((other) => !other.isDead && hookOf(other) !== "poststop")) {
      if (record.state.Failed)
        sibling.record.event("Sibling Task Failed", `Task's sibling ${quote(task.Name)} failed`, {
          FailedSibling: task.Name,
        });
      else sibling.record.event("Leader Task Dead", "Leader Task in Group dead");
    }
    await this.#killAll();
  }

  /** Cancels the tasks that have not started, then stops the leader, the other tasks, and the sidecars last. */
  async #killAll(skipsDelay = false): Promise<void> {
    this.#isStopping = true;
    this.checks.stop();
    const runners = this.runners.filter((runner) => hookOf(runner) !== "poststop");
    const waves = [
      runners.filter(({ task, isRunning }) => task.Leader || !isRunning),
      runners.filter((runner) => !isSidecar(runner)),
      runners,
    ];
    for (const wave of waves) await Promise.all(wave.map((runner) => runner.kill({ skipsDelay })));
  }
}
