/**
 * Runs the units of a static pod with a manager of their own, on their node.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import { randomBytes } from "node:crypto";
import { mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { unlessMissing } from "@revoada/utils";
import { type FaceWorker, WorkQueue } from "@revoada/workload/controller";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";
import type { PodStatus } from "@revoada/workload/objects";
import { isIsolationNote, limitsOf, processOf } from "./controller/pods.ts";
import type { ManagerState } from "./core/machine.ts";
import { initialState, Manager } from "./core/manager.ts";
import { notesOf } from "./core/placement.ts";
import { applyPodEnds, type PodEnd } from "./core/pod-events.ts";
import { UnitTable } from "./core/unit-table.ts";
import { isDown, Unit } from "./core/unit.ts";
import { bootAnnotation, type BootPlan, unitLabel } from "./names.ts";
import { type OpenRelay, ShimClients } from "./shim/client.ts";
import { formerDirectoriesOf } from "./migrations/former-directories.ts";
import { explainStartFailure, relayCommand, shimCommand, shimEnvironment } from "./shim/scripts.ts";
import { recordOf, type UnitRecord } from "./store.ts";
import { FileSet } from "./unit-file/file-set.ts";

/** What a restarted daemon needs to continue. */
interface Snapshot {
  readonly bootId: string;
  readonly state: ManagerState;
  readonly units: readonly UnitRecord[];
  readonly shims: Record<string, string>;
}

class BootWorker implements FaceWorker {
  readonly #context: FaceWorkerContext;
  readonly #file: string;
  readonly #queue: WorkQueue;
  readonly #clients: ShimClients;
  #manager: Manager | undefined;
  #bootId = "";
  /** The id of the shim that each program runs. */
  #shims: Record<string, string> = {};
  #onStopped: (() => void) | undefined;
  #isShuttingDown = false;

  constructor(context: FaceWorkerContext) {
    this.#context = context;
    this.#file = join(context.directory, "units.json");
    this.#queue = new WorkQueue(context, () => this.#step());
    this.#clients = new ShimClients(context, () => this.update());
  }

  update(): void {
    this.#queue.add("step");
  }

  onRun(): void {
    this.update();
  }

  terminate(): Promise<void> {
    this.update();
    return new Promise((resolve) => (this.#onStopped = resolve));
  }

  shutDown(): Promise<void> {
    this.#isShuttingDown = true;
    return this.terminate();
  }

  status(derived: PodStatus): PodStatus {
    const states = this.#ownUnits().map(
      ({ name, active, state }) => `${name}: ${active} (${active === "failed" ? state.result : state.sub})`,
    );
    const notes = this.#ownUnits().flatMap((unit) => notesOf(unit).map((note) => `${unit.name}: ${note}`));
    return { ...derived, phase: "Running", message: [states.join(", "), ...notes].join("; ") };
  }

  #ownUnits(): Unit[] {
    return this.#manager?.table.all().filter(({ source }) => source.files[0]?.path.startsWith("lib/")) ?? [];
  }

  async #restore(): Promise<Manager> {
    const { clock, logger, directory } = this.#context;
    const plan = JSON.parse(this.#context.pod().metadata.annotations?.[bootAnnotation] ?? "") as BootPlan;
    await mkdir(directory, { recursive: true, mode: 0o700 });
    this.#bootId = await readFile("/proc/sys/kernel/random/boot_id", "utf8");
    const saved = await readFile(this.#file, "utf8")
      .then((text) => JSON.parse(text) as Snapshot)
      .catch(unlessMissing)
      .catch((error: unknown) => logger.warn("failed to read the state of the units; they start anew", { error }));
    const resumed = saved?.bootId === this.#bootId ? saved : undefined;
    const table = new UnitTable(
      new FileSet(Object.entries(plan.files)),
      resumed?.units.map(({ name, source, state }) => new Unit(name, source, state)),
    );
    const state = resumed?.state ?? { ...initialState(clock.wallMs()), stamps: saved?.state.stamps ?? {} };
    const manager = new Manager({ table, state, logger, newId: () => randomBytes(16).toString("hex") });
    manager.nowMs = clock.wallMs();
    this.#shims = resumed?.shims ?? {};
    if (resumed === undefined)
      for (const unit of plan.start.map((name) => table.load(name))) manager.tryEnqueue(unit, "start");
    return manager;
  }

  async #step(): Promise<number> {
    const { clock, runtime, uid } = this.#context;
    const manager = (this.#manager ??= await this.#restore());
    manager.nowMs = clock.wallMs();
    this.#clients.applyEvents(manager);
    applyPodEnds(manager, this.#endedShims());
    const isLive = ({ active, state }: Unit): boolean => !isDown(active) || state.job !== undefined;
    if (this.#onStopped !== undefined)
      for (const unit of this.#ownUnits().filter(isLive)) manager.tryEnqueue(unit, "stop", "replace-irreversibly");
    const nextMs = manager.settle();
    manager.table.collect();
    for (const unit of this.#ownUnits()) await this.#startShim(manager, unit);
    const snapshot: Snapshot = {
      // A soft reboot, or that of a container, keeps the boot id. The units must start all the same.
      bootId: this.#isShuttingDown ? "" : this.#bootId,
      state: manager.state,
      units: manager.table.all().map(recordOf),
      shims: this.#shims,
    };
    await writeFile(`${this.#file}.new`, JSON.stringify(snapshot), { mode: 0o600 });
    await rename(`${this.#file}.new`, this.#file);
    const relay =
      (program: string): OpenRelay =>
      () =>
        runtime.exec(uid, program, { command: relayCommand, stdin: true, tty: false });
    this.#clients.update(manager, new Map(Object.entries(this.#shims).map(([program, id]) => [id, relay(program)])));
    if (manager.notices.splice(0).length > 0) this.#context.report();
    if (!this.#ownUnits().some((unit) => isLive(unit) || unit.isBusy)) this.#onStopped?.();
    return Math.min(nextMs - clock.wallMs(), 60_000);
  }

  #endedShims(): Map<Unit, PodEnd> {
    const ends = new Map<Unit, PodEnd>();
    for (const [program, id] of Object.entries(this.#shims)) {
      const run = this.#context.runs().get(program);
      if (run?.state === "running") continue;
      delete this.#shims[program];
      const unit = this.#ownUnits().find(({ state }) => state.pod?.id === id);
      const cause =
        unit?.state.pod?.phase === "pending" && run !== undefined && run.exitCode !== 137 ? "refused" : "lost";
      if (unit !== undefined)
        ends.set(unit, {
          cause: run?.cause === "out-of-memory" ? run.cause : cause,
          message: `its shim ended with ${run?.exitCode}`,
        });
    }
    return ends;
  }

  /** Connections reuse program names, because the runtime keeps the logs of each name. */
  #programOf({ name, state: { connection } }: Unit): string {
    if (connection === undefined) return unitLabel(name);
    for (let slot = 0; ; slot += 1) if (!Object.hasOwn(this.#shims, `connection-${slot}`)) return `connection-${slot}`;
  }

  async #startShim(manager: Manager, unit: Unit): Promise<void> {
    const context = this.#context;
    const id = unit.state.pod?.id;
    if (id === undefined || Object.values(this.#shims).includes(id)) return;
    const name = this.#programOf(unit);
    const environment = { ...shimEnvironment(), SHIM_POD: id, SHIM_UNIT: unit.name, REVOADA_NODE: context.nodeName };
    try {
      if (context.runs().get(name)?.state === "running") await context.runtime.stop(context.uid, name, { graceMs: 0 });
      const { notes } = await context.start({
        name,
        command: shimCommand,
        environment,
        limits: limitsOf(unit),
        process: {
          ...processOf(manager.table, unit),
          isolation: unit.isolation,
          formerDirectories: formerDirectoriesOf(unit.settings),
        },
      });
      if (notes.some(isIsolationNote)) unit.state.notes = notes.filter(isIsolationNote);
      this.#shims[name] = id;
    } catch (error) {
      if (!isFabricError(error) || (error.retryable && !this.#isShuttingDown)) throw error;
      const message = explainStartFailure(error.message);
      context.event("Warning", "Failed", `${unit.name}: ${message}`);
      applyPodEnds(manager, new Map([[unit, { cause: "refused", message }]]));
      this.update();
    }
  }
}

/** The worker of a pod made by `podsOfUnitFiles`. */
export function podWorker(context: FaceWorkerContext): FaceWorker {
  // The annotation holds whole unit files, so it must come from this node's own directory.
  if (!context.uid.startsWith("static-")) throw new Error("only a static pod can have the worker of the systemd face");
  return new BootWorker(context);
}
