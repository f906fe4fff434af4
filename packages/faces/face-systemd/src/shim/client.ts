import { isDeepStrictEqual } from "node:util";
import type { AgentStream } from "@revoada/fabric";
import { ignore, sleep, type TaskContext } from "@revoada/utils";
import type { Manager } from "../core/manager.ts";
import { applyShimEvent } from "../core/pod-events.ts";
import type { ShimCommand, ShimEvent, ShimLink } from "../core/shim-link.ts";
import { stopPlanOf } from "../core/stop-plan.ts";
import { ShimChannel } from "./channel.ts";
import { type CommandContext, toWire } from "./commands.ts";
import { inspectMachine, type Machine } from "./machine.ts";

/** Runs the relay in a pod. */
export type OpenRelay = (signal: AbortSignal) => Promise<AgentStream>;

/** The stored state of the unit that uses a pod. Without one, the shim is told to exit. */
interface Assignment extends CommandContext, Pick<ShimLink, "acknowledged" | "outbox" | "lastEvent"> {
  readonly stopPlan: readonly ShimCommand[];
}

const maxQueuedEvents = 4096;

async function sendStopPlan(machine: Machine, assignment: Assignment): Promise<void> {
  for (const command of assignment.stopPlan) {
    const step = await toWire(machine, assignment, command);
    await machine.channel.send({ ...step, op: "step", does: step.op });
  }
  await machine.channel.send({ op: "plan", timeoutMs: Math.min(assignment.settings.TimeoutStopSec, 2 ** 31) });
}

/** Keeps one shim connected, delivers the commands that it has not executed yet, and collects its events. */
class ShimClient {
  readonly events: ShimEvent[] = [];
  readonly #stop = new AbortController();
  readonly #onEvent: () => void;
  #assignment: Assignment | undefined;
  #wake = (): void => undefined;

  constructor(context: TaskContext, open: OpenRelay, onEvent: () => void) {
    this.#onEvent = onEvent;
    void this.#run({ ...context, signal: this.#stop.signal }, open);
  }

  assign(assignment: Assignment | undefined): void {
    this.#assignment = assignment;
    this.#wake();
  }

  close(): void {
    this.#stop.abort();
    this.#wake();
  }

  async #run(context: TaskContext, open: OpenRelay): Promise<void> {
    // The first attempts race the start of the pod, so the delay grows slowly.
    for (let delayMs = 5; !context.signal.aborted; delayMs = Math.min(delayMs * 1.25, 1000)) {
      try {
        await this.#serve(await open(context.signal));
      } catch (error) {
        context.logger.debug("failed to reach a shim", { error });
      }
      await sleep(this.#assignment === undefined ? 1000 : delayMs, context);
    }
  }

  async #serve(stream: AgentStream): Promise<void> {
    const { signal } = this.#stop;
    const channel = new ShimChannel(stream, (event) => {
      if (this.events.length >= maxQueuedEvents) throw new Error("too many events are waiting");
      this.events.push(event);
      this.#onEvent();
    });
    const close = (): void => void channel.close().catch(ignore("the stream is abandoned"));
    signal.addEventListener("abort", close);
    try {
      if (!signal.aborted) await this.#deliver(channel);
    } finally {
      signal.removeEventListener("abort", close);
      close();
    }
  }

  async #deliver(channel: ShimChannel): Promise<void> {
    void channel.closed.then(() => this.#wake());
    const [executed, machine] = await Promise.all([channel.query("resume"), inspectMachine(channel)]);
    let sent = Number(executed);
    let stored = 0;
    // The shim of an earlier release would fail its unit at a command that it does not know.
    const takesPlan = machine.environment.includes("TAKES_STOP_PLAN=1");
    let planned: readonly ShimCommand[] | undefined;
    while (this.#assignment !== undefined) {
      if (channel.isClosed || this.#stop.signal.aborted) return;
      const assignment = this.#assignment;
      // After a backup was restored, the shim may be ahead of the stored state. The unit then starts anew.
      if (sent > assignment.acknowledged + assignment.outbox.length) break;
      sent = Math.max(sent, assignment.acknowledged);
      const command = assignment.outbox[sent - assignment.acknowledged];
      if (command !== undefined) {
        sent += 1;
        await channel.send(await toWire(machine, assignment, command), sent);
      } else if (takesPlan && !isDeepStrictEqual(planned, assignment.stopPlan)) {
        planned = assignment.stopPlan;
        await sendStopPlan(machine, assignment);
      } else if (stored < assignment.lastEvent) {
        stored = assignment.lastEvent;
        await channel.send({ op: "stored", sequence: stored });
      } else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    await channel.send({ op: "exit" });
    await channel.closed;
  }
}

/** The connections of one manager to its shims, by pod id. */
export class ShimClients {
  readonly #context: TaskContext;
  readonly #onEvent: () => void;
  readonly #clients = new Map<string, ShimClient>();

  constructor(context: TaskContext, onEvent: () => void) {
    this.#context = context;
    this.#onEvent = onEvent;
    context.signal.addEventListener("abort", () => this.disconnect(), { once: true });
  }

  /** Passes the events that have arrived to the manager. */
  applyEvents(manager: Manager): void {
    for (const unit of manager.table.all())
      for (const event of this.#clients.get(unit.state.pod?.id ?? "")?.events.splice(0) ?? [])
        applyShimEvent(manager, unit, event);
  }

  /** Connects to exactly these pods, and sends them their commands. Call it only after the manager's state was stored. */
  update(manager: Manager, pods: ReadonlyMap<string, OpenRelay>): void {
    if (this.#context.signal.aborted) return;
    this.disconnect(pods);
    const units = new Map(manager.table.all().map((unit) => [unit.state.pod?.id, unit]));
    for (const [pod, open] of pods) {
      const client = this.#clients.getOrInsertComputed(pod, () => new ShimClient(this.#context, open, this.#onEvent));
      const unit = units.get(pod);
      const link = unit?.state.pod;
      client.assign(
        unit &&
          link && {
            ...link,
            outbox: [...link.outbox],
            stopPlan: stopPlanOf(unit),
            pod,
            settings: unit.settings,
            environment: manager.state.environment,
          },
      );
    }
  }

  /** Shims send the events that were not stored again on the next connection. */
  disconnect(except?: ReadonlyMap<string, unknown>): void {
    for (const [pod, client] of this.#clients) {
      if (except?.has(pod) === true) continue;
      client.close();
      this.#clients.delete(pod);
    }
  }
}
