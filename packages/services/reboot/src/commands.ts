/** What `revoada reboot` does on the node. */
import { InvalidValueError, type ServiceHost } from "@revoada/fabric";
import { maxRebootMs } from "@revoada/fabric/internal";
import { bestConsistency } from "@revoada/service-kit/internal";
import { formatSpan, hint } from "@revoada/utils";
import { cancel, isRunning, newRun, presentName } from "./core/run.ts";
import { parseDays, parseHours, type RebootWindow } from "./core/window.ts";
import { RebootError } from "./errors.ts";
import { parseTimeZone } from "./local-time.ts";
import type { RebootOrder, RebootPlan, WindowOrder } from "./methods.ts";
import { inOrder, plan, type PlannedReboot, someOf } from "./plan.ts";
import { type RebootReport, reportOf, runReport } from "./report.ts";
import { type State, Store } from "./store.ts";

/** A server can take several minutes to test its memory and check its disks. */
const defaultTimeoutMs = 15 * 60_000;
const minTimeoutMs = 10_000;

function parseTimeout(timeoutMs = defaultTimeoutMs): number {
  if (Number.isInteger(timeoutMs) && timeoutMs >= minTimeoutMs && timeoutMs <= maxRebootMs) return timeoutMs;
  throw new InvalidValueError("timeout", formatSpan(timeoutMs), "from 10 seconds to 2 hours");
}

function parseWindow(order: WindowOrder): RebootWindow {
  return {
    days: parseDays(order.days, "reboot.window.days"),
    hours: parseHours(order.hours, "reboot.window.hours"),
    timeZone: parseTimeZone(order.timeZone, "reboot.window.timeZone"),
    allowsDowntime: order.allowsDowntime ?? false,
    timeoutMs: parseTimeout(order.timeoutMs),
  };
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
  readonly #host: ServiceHost;
  readonly #store: Store;

  constructor(host: ServiceHost) {
    this.#host = host;
    this.#store = new Store(host);
  }

  async start(given: RebootOrder): Promise<RebootPlan> {
    const { nodes, node, clock, random } = this.#host;
    const isAll = given.all ?? false;
    const named = given.nodes ?? [];
    this.#checkNames(named, isAll);
    const allowsDowntime = given.allowsDowntime ?? false;
    const timeoutMs = parseTimeout(given.timeoutMs);
    requireNoRun(await this.#store.read());
    const chosen = nodes.list().filter(({ name }) => isAll || named.includes(name));
    const machines = await plan(this.#host, inOrder(this.#host, chosen, node.name), isAll);
    if (given.dryRun === true) return { machines };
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
    return reportOf(await this.#store.read(await bestConsistency(this.#host)), this.#host.nodes.list());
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

  async setWindow(order: WindowOrder | undefined): Promise<RebootReport> {
    const window = order && parseWindow(order);
    return reportOf(await this.#store.update(({ run }) => ({ run, window })), this.#host.nodes.list());
  }

  #checkNames(names: readonly string[], isAll: boolean): void {
    if (isAll === names.length > 0)
      throw new InvalidValueError("reboot.nodes", names, "either names of nodes, or --all");
    const known = this.#host.nodes.list().map(({ name }) => name);
    const unknown = names.find((name) => !known.includes(name));
    if (unknown === undefined) return;
    const meant = hint(unknown, [...known, "status", "cancel", "window"]) || hint(unknown, ["all"], "--");
    throw new InvalidValueError("node", unknown, `one of ${known.join(", ")}${meant}`);
  }
}
