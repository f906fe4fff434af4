import type { ShimEvent } from "./shim-link.ts";
import type { UnitTable } from "./unit-table.ts";
import type { Job, JobType, Unit } from "./unit.ts";

/** The state of the manager that belongs to no unit. It is plain JSON. */
export interface ManagerState {
  /** The base of `OnBootSec=` and `OnStartupSec=`: when the manager first ran. */
  bootMs: number;
  lastJobId: number;
  environment: string[];
  /** When each timer with `Persistent=yes` last fired. */
  readonly stamps: Record<string, number>;
}

/** What the state machine of a unit needs from the manager. */
export interface MachineContext {
  readonly table: UnitTable;
  readonly state: ManagerState;
  readonly nowMs: number;
  /** Changes the sub-state, which times out after `timeoutMs`, and updates jobs and related units. */
  enter(unit: Unit, sub: string, timeoutMs?: number): void;
  /** Queues a job on the manager's own behalf. Returns undefined, after logging why, when that is impossible. */
  tryEnqueue(unit: Unit, type: JobType, mode?: string): Job | undefined;
}

/** The behaviour of one unit type. All state lives in the unit. */
export interface UnitMachine {
  start(): void;
  stop(): void;
  reload?(): void;
  /** Fails the unit at once. Its processes are gone, or were never started. */
  abort?(result: string): void;
  onTimeout?(): void;
  onEvent?(event: ShimEvent): void;
  /** Called when the unit that this one triggers changes its state or finishes a job. */
  onTriggeredChange?(triggered: Unit): void;
}

export function fail(context: MachineContext, unit: Unit, result: string): void {
  unit.recordResult(result);
  context.enter(unit, "failed");
}
