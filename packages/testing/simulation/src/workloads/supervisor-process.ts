import type { PodNetwork, RunPod } from "@revoada/fabric";
import type { VirtualHost } from "@revoada/fabric/internal";
import { RunKeeper, type RunRecord, type StartRun } from "@revoada/workload/internal/testing";
import { MachineClock } from "./machine-clock.ts";
import { SimulatedRun, type ExitBehaviour } from "./simulated-run.ts";

export interface SupervisorDependencies {
  readonly host: VirtualHost;
  readonly rate: number;
  /** The pods recorded on the machine's disk. */
  readonly held: Map<string, { readonly pod: RunPod; readonly network: PodNetwork }>;
  readonly exitBehaviourOf: (spec: StartRun) => ExitBehaviour;
  readonly onStart: (spec: StartRun) => void;
  readonly onPause: (spec: StartRun, isPaused: boolean) => void;
  readonly onEnd: (spec: StartRun, cause: RunRecord["cause"]) => void;
}

/** A simulated supervisor process around the production `RunKeeper`. */
export class SupervisorProcess {
  readonly clock: MachineClock;
  readonly keeper: RunKeeper;
  readonly held: SupervisorDependencies["held"];
  #notify: (record: RunRecord) => void = () => undefined;

  constructor({ host, rate, held, exitBehaviourOf, onStart, onPause, onEnd }: SupervisorDependencies) {
    this.clock = new MachineClock(host, rate);
    this.held = held;
    this.keeper = new RunKeeper({
      time: {
        nowNs: () => this.clock.hrtime(),
        schedule: (delayMs, callback) => this.clock.schedule(delayMs, callback),
      },
      begin: (spec) => {
        onStart(spec);
        return new SimulatedRun(spec, this.clock, exitBehaviourOf(spec), {
          onExit: (record) => {
            onEnd(spec, record.cause);
            this.#notify(record);
          },
          onNotice: (record) => {
            onPause(spec, record.isPaused === true);
            this.#notify(record);
          },
        });
      },
    });
  }

  /** Reports exits and pauses to this daemon instead of the previous one. */
  connect(tell: (record: RunRecord) => void): void {
    this.#notify = tell;
  }
}
