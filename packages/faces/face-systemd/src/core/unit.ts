import type { RunIsolation } from "@revoada/fabric";
import { type Definition, privilegesOf, readDefinition } from "../unit-file/definition.ts";
import { standardTargets, type UnitSource } from "../unit-file/file-set.ts";
import { hostProxy } from "../unit-file/host-unit.ts";
import { isolationOf, nodeSpecifiers } from "../unit-file/sandbox.ts";
import type { CommandKey, Settings } from "../unit-file/settings.ts";
import type { MachineFacts } from "../unit-file/specifiers.ts";
import { splitName } from "../unit-file/unit-name.ts";
import { busError, type CallError, systemdError } from "./errors.ts";
import type { ShimCommand, ShimLink } from "./shim-link.ts";

export type ActiveState = "inactive" | "failed" | "activating" | "active" | "reloading" | "deactivating";
export type JobType = "start" | "stop" | "restart" | "reload" | "verify-active";

export interface Job {
  readonly id: number;
  queuedMs: number;
  type: JobType;
  runningSinceMs?: number;
  ignoresOrder: boolean;
  isIrreversible: boolean;
  /** The unit lost its machine, and waits for another however long that takes. */
  isRecovery?: boolean;
  isChecked?: boolean;
  /** Set if a socket or path was ready at once: since when systemd would have had the service running again. */
  dueSinceMs?: number;
}

/** One run of a command. `code` is 0 while it runs, then 1 (exited), 2 (killed) or 3 (dumped core). */
export interface Run {
  readonly key: CommandKey;
  readonly index: number;
  readonly startMs: number;
  pid: number;
  exitMs: number;
  code: number;
  status: number;
}

export interface RateLimit {
  sinceMs: number;
  count: number;
}

export type Timestamp =
  | "StateChange"
  | "InactiveExit"
  | "ActiveEnter"
  | "ActiveExit"
  | "InactiveEnter"
  | "Condition"
  | "Assert";

/** The mutable state of a unit. It is plain JSON, and times are in milliseconds since the Unix epoch. */
export interface UnitState {
  sub: string;
  result: string;
  readonly times: Partial<Record<Timestamp, number>>;
  /** The bus clients that keep the unit loaded. */
  refs: string[];
  invocationId?: string;
  job?: Job;
  pod?: ShimLink;
  facts?: MachineFacts;
  /** When the current sub-state times out, or a timer elapses. */
  deadlineMs?: number;
  startLimit?: RateLimit;
  triggerLimit?: RateLimit;
  conditionResults?: readonly boolean[];
  statusText?: string;
  /** What the node of its latest pod has not enforced. */
  notes?: readonly string[];

  // Services
  main?: Run;
  control?: Run;
  /** The finished commands of this invocation. */
  runs?: Run[];
  restarts?: number;
  isAutoRestarting?: boolean;
  isStopRequested?: boolean;
  reloadResult?: string;
  statusErrno?: number;
  /** Variables that describe what started the service. */
  activation?: readonly string[];
  connection?: { readonly socket: string; readonly pod: string; readonly id: number };

  // Timers and sockets
  lastTriggerMs?: number;
  accepted?: number;
  refused?: number;
}

const activeStates: readonly (readonly [RegExp, ActiveState])[] = [
  [/^dead$/, "inactive"],
  [/^failed$/, "failed"],
  [/^(condition|start|auto-restart|node-lost)/, "activating"],
  [/^(stop|final)/, "deactivating"],
  [/^reload$/, "reloading"],
];

export function activeStateOf(sub: string): ActiveState {
  return activeStates.find(([pattern]) => pattern.test(sub))?.[1] ?? "active";
}

export function isUp(state: ActiveState): boolean {
  return state === "active" || state === "reloading";
}

export function isDown(state: ActiveState): boolean {
  return state === "inactive" || state === "failed";
}

/** A loaded unit. Its name, source and state are all that is stored. */
export class Unit {
  readonly name: string;
  readonly type: string;
  readonly state: UnitState;
  #source: UnitSource;
  #definition: Definition | undefined;
  #isolation: RunIsolation | undefined;

  constructor(name: string, source: UnitSource, state?: UnitState) {
    this.name = name;
    this.type = splitName(name).type;
    this.#source = source;
    this.state = state ?? {
      sub: standardTargets.includes(name) ? "active" : "dead",
      result: "success",
      times: {},
      refs: [],
    };
  }

  get source(): UnitSource {
    return this.#source;
  }

  get definition(): Definition {
    if (this.#definition === undefined) {
      const name = this.#source.replica?.of ?? this.name;
      const read = readDefinition(name, this.#source.files, this.state.facts);
      this.#definition = read.settings.Manager === "cluster" ? read : hostProxy(name, read, this.state.facts);
    }
    return this.#definition;
  }

  get settings(): Readonly<Settings> {
    return this.definition.settings;
  }

  /** What its pod asks of the node. It does not depend on the machine. */
  get isolation(): RunIsolation {
    if (this.#isolation !== undefined) return this.#isolation;
    const isolation = this.type === "service" ? isolationOf(this.settings) : {};
    if (isolation.paths === undefined) return (this.#isolation = isolation);
    const { settings } = readDefinition(this.#source.replica?.of ?? this.name, this.#source.files, nodeSpecifiers);
    return (this.#isolation = isolationOf(settings));
  }

  /** The settings that have no effect anywhere, or had none on its latest machine. */
  get notEnforced(): readonly string[] {
    const actsAsRoot = this.state.facts?.["!"] === "root";
    return this.definition.notEnforced.filter((entry) => !(actsAsRoot && entry.startsWith(privilegesOf)));
  }

  /** True from a refused start until the next one that is admitted. */
  get hasHitStartLimit(): boolean {
    const { StartLimitIntervalSec, StartLimitBurst } = this.settings;
    return StartLimitIntervalSec * StartLimitBurst > 0 && (this.state.startLimit?.count ?? 0) > StartLimitBurst;
  }

  get active(): ActiveState {
    return activeStateOf(this.state.sub);
  }

  /** The state that users see. A unit on a lost node is not known to run, although the manager leaves it as it is. */
  get shown(): { readonly active: ActiveState; readonly sub: string } {
    const sub = this.state.pod?.outage !== undefined && isUp(this.active) ? "node-lost" : this.state.sub;
    return { active: activeStateOf(sub), sub };
  }

  get isTransient(): boolean {
    return this.#source.files[0]?.path.startsWith("transient/") ?? false;
  }

  /** True while the shim has not executed every command. */
  get isBusy(): boolean {
    return (this.state.pod?.outbox.length ?? 0) > 0;
  }

  get mainPid(): number {
    return this.state.main?.exitMs === 0 ? this.state.main.pid : 0;
  }

  get loadError(): CallError | undefined {
    switch (this.definition.loadState) {
      case "loaded":
        return undefined;
      case "not-found":
        return systemdError("NoSuchUnit", `Unit ${this.name} not found.`);
      case "masked":
        return systemdError("UnitMasked", `Unit ${this.name} is masked.`);
      case "bad-setting":
        return systemdError("BadUnitSetting", `Unit ${this.name} has a bad unit file setting.`);
      case "error": {
        const [name, cause] = this.definition.error?.endsWith("UTF-8.")
          ? ["InvalidArgs", "Invalid argument"]
          : ["InconsistentMessage", "Bad message"];
        return busError(
          name,
          `Unit ${this.name} failed to load properly, please adjust/correct and reload service manager: ${cause}`,
        );
      }
    }
  }

  /** Reads the definition again, after the files or the machine changed. */
  redefine(source: UnitSource = this.#source): void {
    this.#source = source;
    this.#definition = undefined;
    this.#isolation = undefined;
  }

  /** Records a result. The first failure of an invocation wins. */
  recordResult(result: string): void {
    if (this.state.result === "success") this.state.result = result;
  }

  send(command: ShimCommand): void {
    this.state.pod?.outbox.push(command);
  }

  /** Counts an attempt to start or trigger, and returns false when there were too many. */
  admit(kind: "Start" | "Trigger", nowMs: number): boolean {
    const intervalMs = this.settings[`${kind}LimitIntervalSec`];
    const burst = this.settings[`${kind}LimitBurst`];
    const limit = (this.state[kind === "Start" ? "startLimit" : "triggerLimit"] ??= { sinceMs: nowMs, count: 0 });
    // The time that the cluster takes to restart a service in a loop must not hide the loop.
    if (kind === "Start" && limit.count > 0) limit.sinceMs += nowMs - (this.state.job?.dueSinceMs ?? nowMs);
    if (nowMs - limit.sinceMs > intervalMs) Object.assign(limit, { sinceMs: nowMs, count: 0 });
    limit.count += 1;
    return intervalMs === 0 || burst === 0 || limit.count <= burst;
  }

  /** The outcome of the last check of conditions or assertions. */
  passed(kind: "Condition" | "Assert"): boolean {
    const results = this.settings.conditions
      .map((condition, index) => ({ ...condition, holds: this.state.conditionResults?.[index] ?? false }))
      .filter(({ isAssert }) => isAssert === (kind === "Assert"));
    const triggers = results.filter(({ isTrigger }) => isTrigger);
    return (
      results.every(({ isTrigger, holds }) => isTrigger || holds) &&
      (triggers.length === 0 || triggers.some(({ holds }) => holds))
    );
  }
}
