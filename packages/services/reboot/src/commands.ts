/** The methods of the control socket. They are the only way to order a run or to set the window. */
import { InvalidValueError } from "@revoada/fabric";
import { maxRebootMs, NodeRestrictedError } from "@revoada/fabric/internal";
import { FieldReader, formatSpan, hint } from "@revoada/utils";
import { cancel, isRunning, newRun, presentName } from "./core/run.ts";
import { parseDays, parseHours, type RebootWindow } from "./core/window.ts";
import { RebootError } from "./errors.ts";
import { hasReplica, isLimited, serviceName } from "./host.ts";
import { parseTimeZone } from "./local-time.ts";
import { inOrder, plan, type PlanHost, type PlannedReboot, someOf } from "./plan.ts";
import { type RebootReport, reportOf, type RunReport, runReport } from "./report.ts";
import { type State, Store } from "./store.ts";

/** A server can take several minutes to test its memory and check its disks. */
const defaultTimeoutMs = 15 * 60_000;
const minTimeoutMs = 10_000;

/** The answer of the control method `reboot.start`. */
export interface RebootPlan {
  /** In their order. */
  readonly machines: readonly PlannedReboot[];
  /** Absent after a dry run. */
  readonly run?: RunReport | undefined;
}

function parseTimeout(value: unknown, path: string): number {
  if (value === undefined) return defaultTimeoutMs;
  if (typeof value === "number" && Number.isInteger(value) && value >= minTimeoutMs && value <= maxRebootMs)
    return value;
  if (typeof value !== "number") throw new InvalidValueError(path, value, "a number of milliseconds");
  throw new InvalidValueError("timeout", formatSpan(value), "from 10 seconds to 2 hours");
}

function parseWindow(value: unknown, path: string): RebootWindow {
  const fields = new FieldReader(value, path);
  const window = {
    days: fields.read("days", parseDays),
    hours: fields.read("hours", parseHours),
    timeZone: fields.read("timeZone", parseTimeZone),
    allowsDowntime: fields.boolean("allowsDowntime", false),
    timeoutMs: fields.read("timeoutMs", parseTimeout),
  };
  fields.finish();
  return window;
}

function requireNoRun({ run }: State): void {
  if (run === undefined || run.step === "over") return;
  const why = isRunning(run) ? "a run of reboots is under way" : `the last run still waits for ${presentName(run)}`;
  throw new RebootError("REBOOT_BUSY", `${why}: see revoada reboot status, or run: revoada reboot cancel`);
}

function requireConsent(machines: readonly PlannedReboot[]): void {
  const down = machines.flatMap(({ name, down: all }) => all.map((one) => `with ${name}, ${one}`));
  if (down.length > 0)
    throw new RebootError(
      "REBOOT_NEEDS_CONSENT",
      `this would be down during a reboot: ${someOf(down)}. To accept that, add --allow-downtime`,
    );
}

export class Commands {
  readonly #host: PlanHost;
  readonly #store: Store;

  constructor(host: PlanHost) {
    if (isLimited(host, host.node.id)) throw new NodeRestrictedError("order or see reboots");
    this.#host = host;
    this.#store = new Store(host);
  }

  async start(parameters: unknown): Promise<RebootPlan> {
    const { nodes, node, clock, random } = this.#host;
    const fields = new FieldReader(parameters, "reboot");
    const isAll = fields.boolean("all", false);
    const named = fields.read("nodes", (value, path) => this.#parseNames(value ?? [], path, isAll));
    const allowsDowntime = fields.boolean("allowsDowntime", false);
    const timeoutMs = fields.read("timeoutMs", parseTimeout);
    const isDry = fields.boolean("dryRun", false);
    fields.finish();
    requireNoRun(await this.#store.read());
    const chosen = nodes.list().filter(({ name }) => isAll || named.includes(name));
    const machines = await plan(this.#host, inOrder(this.#host, chosen, node.name), isAll);
    if (isDry) return { machines };
    const obstacles = [...new Set(machines.flatMap((machine) => machine.obstacles))];
    if (obstacles.length > 0) throw new RebootError("REBOOT_REFUSED", `nothing was rebooted: ${someOf(obstacles)}`);
    if (!allowsDowntime) requireConsent(machines);
    const targets = machines.map(({ name, bootId = "" }) => ({ name, bootId }));
    const order = { id: random.bytes(8).toHex(), targets, allowsDowntime, timeoutMs };
    const run = newRun({ ...order, source: isAll ? "all" : "named" }, Math.round(clock.wallMs()));
    await this.#store.update((state) => {
      requireNoRun(state);
      return { ...state, run };
    });
    return { machines, run: runReport(run) };
  }

  async status(): Promise<RebootReport> {
    // The owner asks most urgently while the only voter is away.
    const hasQuorum =
      !hasReplica(this.#host, this.#host.node.id) || this.#host.cluster.replica().consensus.status().quorum;
    return reportOf(await this.#store.read(hasQuorum ? "linearizable" : "stale"), this.#host.nodes.list());
  }

  async cancel(): Promise<RebootReport> {
    const { node, nodes, clock } = this.#host;
    const state = await this.#store.update((before) => {
      const run = before.run && cancel(before.run, `by a command on ${node.name}`, Math.round(clock.wallMs()));
      if (run === before.run && run?.step !== "undo")
        throw new RebootError("REBOOT_NO_RUN", "no run of reboots is under way, or has stopped");
      return { ...before, run };
    });
    return reportOf(state, nodes.list());
  }

  /** Without a window in the parameters, it turns that off. */
  async window(parameters: unknown): Promise<RebootReport> {
    const { nodes } = this.#host;
    const fields = new FieldReader(parameters, "reboot");
    const window = fields.optional("window", parseWindow);
    fields.finish();
    const outdated = nodes
      .list()
      .find(({ id, isAlive, facts }) => isAlive && hasReplica(this.#host, id) && !facts.has(serviceName));
    if (window !== undefined && outdated !== undefined)
      throw new RebootError(
        "REBOOT_REFUSED",
        `${outdated.name} runs a release without revoada reboot: upgrade it first`,
      );
    return reportOf(await this.#store.update(({ run }) => ({ run, window })), nodes.list());
  }

  #parseNames(value: unknown, path: string, isAll: boolean): readonly string[] {
    if (!Array.isArray(value) || isAll === value.length > 0)
      throw new InvalidValueError(path, value, "either names of nodes, or --all");
    const known = this.#host.nodes.list().map(({ name }) => name);
    const unknown = value.map(String).find((name) => !known.includes(name));
    if (unknown === undefined) return value.map(String);
    const meant = hint(unknown, [...known, "status", "cancel", "window"]) || hint(unknown, ["all"], "--");
    throw new InvalidValueError("node", unknown, `one of ${known.join(", ")}${meant}`);
  }
}
