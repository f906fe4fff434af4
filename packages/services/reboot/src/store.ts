/** Reads and writes the run, the present order and the window as one state. What a restore has brought back has no effect. */
import type { ServiceHost } from "@revoada/fabric";
import { type StoredRecord, transact } from "@revoada/service-kit";
import { cancel, mayHaveCordon, type Run } from "./core/run.ts";
import type { RebootWindow } from "./core/window.ts";
import { RebootError } from "./errors.ts";
import { type MachineOrder, orderRecord, runRecord, type RunValue, windowRecord, type WindowValue } from "./records.ts";

type StoreHost = Pick<ServiceHost, "catalog" | "clock" | "signal">;

export interface State extends RunValue, WindowValue {
  /** A window that came with a restore. It has no effect. */
  readonly restoredWindow?: RebootWindow | undefined;
}

export interface Stored extends State {
  /** A revision of the catalog at which the run was as it is here, or older. */
  readonly revision: number;
}

function runOf(stored: StoredRecord<RunValue> | undefined, nowMs: number): Run | undefined {
  const run = stored?.value.run;
  if (run === undefined || stored?.isRestored !== true) return run;
  // Only its cordon may have come back with it.
  const restored = { ...run, interruption: undefined, step: "vacate" } as const;
  return mayHaveCordon(run) ? cancel(restored, "the cluster was restored", nowMs) : undefined;
}

function windowOf(stored: StoredRecord<WindowValue> | undefined): Omit<State, "run"> {
  const { window, progress } = stored?.value ?? {};
  return stored?.isRestored === true ? { restoredWindow: window } : { window, progress };
}

function orderOf(run: Run | undefined): MachineOrder | undefined {
  const target = run?.step === "reboot" ? run.targets[0] : undefined;
  return run && target && { ...target, run: run.id, timeoutMs: run.timeoutMs };
}

function conflict(attempts: number): Error {
  return new RebootError("REBOOT_BUSY", `the reboots changed ${attempts} times during one write`);
}

export class Store {
  readonly #host: StoreHost;

  constructor(host: StoreHost) {
    this.#host = host;
  }

  async read(consistency: "linearizable" | "stale" = "linearizable"): Promise<Stored> {
    const host = this.#host;
    const before = host.catalog.revision();
    const [run, window] = await Promise.all([
      runRecord.read(host, { consistency }),
      windowRecord.read(host, { consistency }),
    ]);
    const revision = Math.max(before, run?.revision ?? 0);
    return { run: runOf(run, host.clock.wallMs()), ...windowOf(window), revision };
  }

  /** Linearizable, so that a replica which is behind cannot show an order that is over. */
  async readOrder(): Promise<MachineOrder | undefined> {
    const stored = await orderRecord.read(this.#host);
    return stored?.isRestored === false ? stored.value.order : undefined;
  }

  /** Writes the parts of the state that `change` has replaced, all or none. It may be called again. */
  update(change: (state: State) => State): Promise<State> {
    return transact(
      this.#host,
      async (transaction) => {
        const stored = await Promise.all([transaction.read(runRecord), transaction.read(windowRecord)]);
        const before: State = { run: runOf(stored[0], this.#host.clock.wallMs()), ...windowOf(stored[1]) };
        const after = change(before);
        const { run, window, progress, restoredWindow } = after;
        if (run !== before.run) {
          transaction.set(runRecord, { run });
          transaction.set(orderRecord, { order: orderOf(run) });
        }
        if (window !== before.window || progress !== before.progress || restoredWindow !== before.restoredWindow)
          transaction.set(windowRecord, { window, progress });
        return after;
      },
      { conflict },
    );
  }
}
