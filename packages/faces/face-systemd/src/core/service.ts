import type { CommandKey, Settings } from "../unit-file/settings.ts";
import type { MachineContext, UnitMachine } from "./machine.ts";
import {
  commandVariables,
  decodeWaitStatus,
  killSignals,
  resultOfRun,
  shouldRestart,
  sigcont,
  socketsOf,
} from "./service-rules.ts";
import type { Role, ShimEvent } from "./shim-link.ts";
import { isDown, type Run, type Unit, type UnitState } from "./unit.ts";

const sigkill = 9;

/** The sub-states in which a list of commands runs. */
const phases = {
  condition: "ExecCondition",
  "start-pre": "ExecStartPre",
  "start-post": "ExecStartPost",
  reload: "ExecReload",
  stop: "ExecStop",
  "stop-post": "ExecStopPost",
} as const;

/** Processes are signalled in two rounds, before and after `ExecStopPost=`. */
type Round = "stop" | "final";
type Severity = "sigterm" | "watchdog" | "sigkill";
const severities = { terminate: "sigterm", abort: "watchdog", kill: "sigkill" } as const;

/**
 * The life cycle of systemd.service(5):
 *
 * condition, start-pre, start, start-post, running or exited, stop, stop-sigterm, stop-sigkill, stop-post, final-sigterm,
 * final-sigkill, dead or failed, auto-restart. A state with nothing to run or wait for is skipped.
 */
export class Service implements UnitMachine {
  readonly #context: MachineContext;
  readonly #unit: Unit;
  readonly #state: UnitState;
  readonly #settings: Readonly<Settings>;

  constructor(context: MachineContext, unit: Unit) {
    this.#context = context;
    this.#unit = unit;
    this.#state = unit.state;
    this.#settings = unit.settings;
  }

  start(): void {
    const state = this.#state;
    if (state.isAutoRestarting !== true) state.restarts = 0;
    Object.assign(state, { runs: [], isAutoRestarting: false, isStopRequested: false, statusErrno: 0 });
    delete state.main;
    this.#runPhase("condition");
  }

  stop(): void {
    const { sub, job } = this.#state;
    this.#state.isStopRequested = true;
    if (sub === "auto-restart") {
      this.#state.isAutoRestarting = job?.type === "restart";
      this.#enter("dead");
    } else if (sub === "running" || sub === "exited") this.#runPhase("stop");
    else if (this.#unit.active !== "deactivating") this.#signal("stop", "sigterm");
  }

  reload(): void {
    this.#state.reloadResult = "success";
    this.#runPhase("reload");
  }

  abort(result: string): void {
    this.#unit.recordResult(result);
    this.#finish();
  }

  onTimeout(): void {
    const { sub } = this.#state;
    const { TimeoutStartFailureMode, TimeoutStopFailureMode } = this.#settings;
    if (sub === "auto-restart") return this.#restart();
    if (sub === "reload") {
      this.#unit.send({ op: "kill", whom: "control", signals: [sigkill] });
      delete this.#state.control;
      return this.#endPhase("reload", "timeout");
    }
    this.#unit.recordResult("timeout");
    const round = sub === "stop-post" || sub.startsWith("final") ? "final" : "stop";
    if (sub === "running") this.#runPhase("stop");
    else if (this.#unit.active === "activating") this.#signal("stop", severities[TimeoutStartFailureMode]);
    else if (sub === "stop" || sub === "stop-post") this.#signal(round, severities[TimeoutStopFailureMode]);
    else if (sub.endsWith("sigkill")) this.#endRound(round);
    else this.#signal(round, sub.endsWith("sigterm") && TimeoutStopFailureMode === "abort" ? "watchdog" : "sigkill");
  }

  onEvent({ type, pid, value, text }: ShimEvent): void {
    const { sub, control } = this.#state;
    if (type === "spawned") this.#onSpawned(text === "main" ? "main" : "control", pid);
    else if (type === "executed" && sub === "start") this.#runPhase("start-post");
    else if (type === "exited" && pid === this.#unit.mainPid) this.#onExit("main", value);
    else if (type === "exited" && pid === control?.pid) this.#onExit("control", value);
    else if (type === "adopted") this.#onAdopted(pid);
    else if (type === "notify") this.#onNotify(text);
    else if (type === "watchdog") this.#onWatchdog();
    else if (type === "failed" && this.#isSpawning) this.#onRefused(control?.pid === 0 ? "control" : "main");
    this.#checkProcesses();
  }

  get #hasMain(): boolean {
    return this.#state.main?.exitMs === 0;
  }

  get #isSpawning(): boolean {
    return this.#state.control?.pid === 0 || (this.#hasMain && this.#unit.mainPid === 0);
  }

  get #hasProcesses(): boolean {
    return this.#state.pod?.hasProcesses === true;
  }

  /** A service without a known main process lives as long as any of its processes. */
  get #isAlive(): boolean {
    const followsGroup =
      this.#settings.ExitType === "cgroup" || (this.#settings.Type === "forking" && this.#state.main === undefined);
    return this.#hasMain || (followsGroup && this.#hasProcesses);
  }

  #enter(sub: string, timeoutMs?: number): void {
    this.#context.enter(this.#unit, sub, timeoutMs);
  }

  /** Returns false when there is no such command. */
  #spawn(role: Role, key: CommandKey, index = 0): boolean {
    const unit = this.#unit;
    const command = this.#settings[key][index];
    if (command === undefined) return false;
    const variables = commandVariables(unit, key);
    const isStart = key === "ExecStart";
    unit.send({
      op: "spawn",
      role,
      command,
      variables,
      isStart,
      sockets: isStart ? socketsOf(this.#context.table, unit) : [],
    });
    this.#state[role] = this.#newRun(key, index, 0);
    return true;
  }

  #newRun(key: CommandKey, index: number, pid: number): Run {
    return { key, index, pid, startMs: this.#context.nowMs, exitMs: 0, code: 0, status: 0 };
  }

  #timeoutOf(key: CommandKey): number {
    return key.startsWith("ExecStop") ? this.#settings.TimeoutStopSec : this.#settings.TimeoutStartSec;
  }

  #runPhase(phase: keyof typeof phases): void {
    const { WatchdogSec } = this.#settings;
    if (phase === "start-post" && WatchdogSec > 0 && WatchdogSec < Infinity)
      this.#unit.send({ op: "watchdog", ms: WatchdogSec });
    if (this.#spawn("control", phases[phase])) this.#enter(phase, this.#timeoutOf(phases[phase]));
    else this.#endPhase(phase, "success");
  }

  #endPhase(phase: string, result: string): void {
    if (phase === "reload") {
      this.#state.reloadResult = result;
      return this.#run();
    }
    this.#unit.recordResult(result);
    if (phase === "stop-post") this.#signal("final", "sigterm");
    else if (phase === "stop" || result !== "success") this.#signal("stop", "sigterm");
    else if (phase === "condition") this.#runPhase("start-pre");
    else if (phase === "start-pre") this.#startMain();
    else if (phase === "start-post") this.#run();
    else if (this.#settings.Type === "forking" && (this.#settings.PIDFile !== "" || this.#settings.GuessMainPID))
      this.#unit.send({ op: "adopt", file: this.#settings.PIDFile });
    else this.#runPhase("start-post");
  }

  #startMain(): void {
    const { Type, TimeoutStartSec } = this.#settings;
    const isSpawned = this.#spawn(Type === "forking" ? "control" : "main", "ExecStart");
    // A simple service has no start state: it is started as soon as its process exists.
    if (Type !== "simple" && Type !== "idle") this.#enter("start", TimeoutStartSec);
    else delete this.#state.deadlineMs;
    if (!isSpawned) this.#runPhase("start-post");
  }

  #run(): void {
    const { nowMs } = this.#context;
    const sinceMs = this.#state.sub === "reload" ? (this.#state.times.ActiveEnter ?? nowMs) : nowMs;
    if (this.#state.result !== "success") this.#signal("stop", "sigterm");
    else if (this.#isAlive) this.#enter("running", sinceMs + this.#settings.RuntimeMaxSec - nowMs);
    else if (this.#settings.RemainAfterExit) this.#enter("exited");
    else this.#runPhase("stop");
  }

  #killsAll(severity: string): boolean {
    return (
      this.#settings.KillMode === "control-group" || (this.#settings.KillMode === "mixed" && severity === "sigkill")
    );
  }

  #hasSurvivors(severity: string): boolean {
    return this.#hasMain || this.#state.control !== undefined || (this.#killsAll(severity) && this.#hasProcesses);
  }

  #signal(round: Round, severity: Severity): void {
    const settings = this.#settings;
    if (settings.KillMode === "none" || (severity === "sigkill" && !settings.SendSIGKILL)) return this.#endRound(round);
    if (!this.#hasSurvivors(severity))
      return severity === "sigkill" ? this.#endRound(round) : this.#signal(round, "sigkill");
    const first = this.#state.job?.type === "restart" ? settings.RestartKillSignal : settings.KillSignal;
    const signals = {
      sigterm: killSignals(settings, first),
      watchdog: [settings.WatchdogSignal, sigcont],
      sigkill: [settings.FinalKillSignal],
    }[severity];
    this.#unit.send({ op: "kill", whom: this.#killsAll(severity) ? "all" : "tracked", signals });
    this.#enter(`${round}-${severity}`, severity === "watchdog" ? settings.TimeoutAbortSec : settings.TimeoutStopSec);
  }

  #endRound(round: Round): void {
    if (round === "stop") this.#runPhase("stop-post");
    else this.#finish();
  }

  #finish(): void {
    const state = this.#state;
    delete state.control;
    if (state.main?.exitMs === 0) state.main.exitMs = this.#context.nowMs;
    state.isAutoRestarting = shouldRestart(this.#unit);
    if (this.#settings.PIDFile !== "" || this.#settings.RuntimeDirectory.length > 0)
      this.#unit.send({ op: "clean", isRestarting: state.isAutoRestarting || state.job?.type === "restart" });
    this.#enter(state.result === "success" || state.result === "exec-condition" ? "dead" : "failed");
    if (state.isAutoRestarting) this.#enter("auto-restart", this.#settings.RestartSec);
  }

  #restart(): void {
    if (this.#state.job?.type === "stop") return;
    if (this.#context.tryEnqueue(this.#unit, "restart") === undefined) {
      this.#state.isStopRequested = true;
      return this.abort("resources");
    }
    this.#state.restarts = (this.#state.restarts ?? 0) + 1;
  }

  #onSpawned(role: Role, pid: number): void {
    const run = this.#state[role];
    if (run?.pid !== 0) return;
    run.pid = pid;
    if (role === "main" && this.#state.sub !== "start" && this.#unit.active !== "deactivating")
      this.#runPhase("start-post");
  }

  #onRefused(role: Role): void {
    delete this.#state[role];
    this.#endPhase(this.#state.sub, "resources");
  }

  #onExit(role: Role, waitStatus: number): void {
    const state = this.#state;
    const run = state[role];
    if (run === undefined) return;
    Object.assign(run, decodeWaitStatus(waitStatus), { exitMs: this.#context.nowMs });
    state.runs = [...(state.runs ?? []).filter(({ key, index }) => key !== run.key || index !== run.index), { ...run }];
    if (role === "control") delete state.control;
    const result = resultOfRun(this.#unit, run, role === "main");
    const isInPhase = role === "control" ? !/-(sig|watchdog)/.test(state.sub) : state.sub === "start";
    if (!isInPhase) return this.#unit.recordResult(result);
    if (result === "success" && run.index >= 0 && this.#spawn(role, run.key, run.index + 1))
      return this.#enter(state.sub, this.#timeoutOf(run.key));
    const missedReady = role === "main" && result === "success" && this.#settings.Type === "notify";
    this.#endPhase(state.sub, missedReady ? "protocol" : result);
  }

  /** Moves on when the processes that the current state depends on are gone. */
  #checkProcesses(): void {
    const { sub, control } = this.#state;
    const [, round, severity] = /^(stop|final)-(sigterm|watchdog|sigkill)$/.exec(sub) ?? [];
    if (severity !== undefined && !this.#hasSurvivors(severity)) this.#signal(round as Round, "sigkill");
    else if ((sub === "running" || (sub === "reload" && control === undefined)) && !this.#isAlive) this.#run();
  }

  #onAdopted(pid: number): void {
    if (isDown(this.#unit.active)) return;
    if (pid !== 0 && pid !== this.#unit.mainPid) this.#state.main = this.#newRun("ExecStart", -1, pid);
    if (this.#state.sub !== "start" || this.#settings.Type !== "forking" || this.#state.control !== undefined) return;
    if (pid === 0 && this.#settings.PIDFile !== "") this.#endPhase("start", "protocol");
    else this.#runPhase("start-post");
  }

  #onWatchdog(): void {
    if (!["start-post", "running", "reload"].includes(this.#state.sub)) return;
    this.#unit.recordResult("watchdog");
    this.#signal("stop", "watchdog");
  }

  #onNotify(message: string): void {
    const state = this.#state;
    const field = (name: string, pattern = ".*"): string | undefined =>
      new RegExp(`^${name}=(${pattern})$`, "m").exec(message)?.[1];
    const extension = field("EXTEND_TIMEOUT_USEC", "\\d{1,15}");
    const watchdog = field("WATCHDOG_USEC", "\\d{1,15}");
    state.statusText = field("STATUS") ?? state.statusText ?? "";
    state.statusErrno = Number(field("ERRNO", "\\d{1,4}") ?? state.statusErrno ?? 0);
    if (field("READY") === "1") {
      if (state.sub === "start" && this.#settings.Type === "notify") this.#runPhase("start-post");
      else if (state.sub === "reload" && state.control === undefined) this.#run();
    } else if (state.sub === "running" && field("RELOADING") === "1")
      this.#enter("reload", this.#settings.TimeoutStartSec);
    else if (state.sub === "running" && field("STOPPING") === "1")
      this.#enter("stop-sigterm", this.#settings.TimeoutStopSec);
    if (extension !== undefined && state.deadlineMs !== undefined)
      state.deadlineMs = Math.max(state.deadlineMs, this.#context.nowMs + Number(extension) / 1000);
    if (watchdog !== undefined) this.#unit.send({ op: "watchdog", ms: Number(watchdog) / 1000 });
    if (field("WATCHDOG") === "trigger") this.#onWatchdog();
  }
}
