import { StringDecoder } from "node:string_decoder";
import type { ObjectChange } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import { changedRef, type FaceControllerContext, type Informer } from "@revoada/workload/controller";
import { type Channel, channels, processConfig } from "../config/process-config.ts";
import {
  newTransitions,
  type Process,
  processRef,
  programRef,
  remoteEventRef,
  storedGroup,
  storedProcess,
} from "../objects.ts";
import { callWorker, processLog, splitText } from "../process/calls.ts";
import { keepCalling } from "./keep-calling.ts";
import { EventPool } from "./pool.ts";

const tickSeconds = [5, 60, 3600] as const;

/** Derives supervisord's events from catalog changes, and delivers them to the listeners on any node. */
export class EventDispatcher {
  readonly #context: FaceControllerContext;
  readonly #informer: Informer;
  readonly #pools = new Map<string, EventPool>();
  /** For each Process name, the pod that its background tasks talk to. */
  readonly #tasks = new Map<string, { readonly pod: string; readonly stop: AbortController }>();
  #serial = 0;
  #isFirstList = true;

  constructor(context: FaceControllerContext, informer: Informer) {
    this.#context = context;
    this.#informer = informer;
    void this.#tick();
  }

  notice(changes: readonly ObjectChange[]): void {
    for (const change of changes) if (changedRef(change).kind === "Program") this.#updatePool(change);
    for (const change of changes) {
      if (changedRef(change).kind === "Process") this.#updateTasks(change);
      // The previous controller has reported what is in the first list.
      if (!this.#isFirstList) this.#emitChange(change);
    }
    this.#isFirstList = false;
  }

  #emit(type: string, payload: string): void {
    const pools = [...this.#pools.values()].filter((pool) => pool.subscribes(type));
    for (const pool of pools) pool.add(this.#serial, type, payload);
    if (pools.length > 0) this.#serial++;
  }

  #emitChange(change: ObjectChange): void {
    const object = change.type === "put" ? change.object : change.previous;
    if (object?.ref.kind === "Program" && (change.type === "delete" || change.previous === undefined)) {
      const group = storedGroup(object);
      if (typeof group !== "string")
        this.#emit(`PROCESS_GROUP_${change.type === "put" ? "ADDED" : "REMOVED"}`, `groupname:${group.name}\n`);
    }
    if (change.type === "delete") return;
    const payload = object?.ref.kind === remoteEventRef.kind ? object.value["payload"] : undefined;
    if (typeof payload === "string") this.#emit("REMOTE_COMMUNICATION", payload);
    const process = storedProcess(object);
    if (process === undefined) return;
    for (const { from, to, details } of newTransitions(process, storedProcess(change.previous)))
      if (from !== to) this.#emit(`PROCESS_STATE_${to}`, `${subject(process)} from_state:${from} ${details}`.trimEnd());
  }

  #updatePool(change: ObjectChange): void {
    const { name } = changedRef(change);
    const group = change.type === "put" ? storedGroup(change.object) : undefined;
    if (typeof group === "string") return;
    const options = group?.processes.find(({ events }) => events);
    if (group === undefined || options === undefined) return void this.#pools.delete(name);
    const pool = this.#pools.get(name);
    const config = processConfig(options);
    if (pool === undefined) this.#pools.set(name, new EventPool(group.name, config, this.#context.logger));
    else pool.config = config;
  }

  /** Runs the delivery to a listener while it is RUNNING, and the log events of a process while it has a worker. */
  #updateTasks(change: ObjectChange): void {
    const { name } = changedRef(change);
    const process = storedProcess(change.type === "put" ? change.object : undefined);
    const isActive =
      process?.status.waiting === undefined &&
      (!process?.spec.options["events"] || process.status.report.state === "RUNNING");
    const pod = isActive ? process?.status.placement?.pod : undefined;
    if (this.#tasks.get(name)?.pod === pod) return;
    this.#tasks.get(name)?.stop.abort();
    this.#tasks.delete(name);
    if (process === undefined || pod === undefined) return;
    const stop = new AbortController();
    this.#tasks.set(name, { pod, stop });
    const context = { ...this.#context, signal: AbortSignal.any([stop.signal, this.#context.signal]) };
    const pool = this.#pools.get(programRef(process.spec.group).name);
    const config = processConfig(process.spec.options);
    if (pool !== undefined)
      return void keepCalling("failed to deliver an event", context, () => feed(context, pool, process));
    for (const channel of channels) if (config[channel].emitsEvents) void this.#emitOutput(context, process, channel);
  }

  #emitOutput(context: FaceControllerContext, process: Process, channel: Channel): Promise<void> {
    // A new pod may have written before its first report arrived.
    let backlogBytes = this.#isFirstList ? 0 : Number.MAX_SAFE_INTEGER;
    return keepCalling("failed to follow the output of a process", context, async () => {
      const decoder = new StringDecoder();
      for await (const bytes of processLog(context, process, channel).follow(backlogBytes, context.signal)) {
        backlogBytes = 0;
        const { status } =
          storedProcess(this.#informer.get(processRef(process.spec.group, process.spec.name))) ?? process;
        for (const text of splitText(decoder.write(bytes)))
          this.#emit(
            `PROCESS_LOG_${channel.toUpperCase()}`,
            `${subject(process)} pid:${status.report.pid} channel:${channel}\n${text}`,
          );
      }
    });
  }

  async #tick(): Promise<void> {
    const { clock, signal } = this.#context;
    const periodMs = tickSeconds[0] * 1000;
    const slot = (timeMs: number, seconds: number): number => Math.floor(timeMs / 1000 / seconds) * seconds;
    for (let lastMs = clock.wallMs(); !signal.aborted;) {
      await sleep(periodMs - (lastMs % periodMs), this.#context);
      const nowMs = clock.wallMs();
      for (const seconds of tickSeconds)
        if (slot(nowMs, seconds) !== slot(lastMs, seconds))
          this.#emit(`TICK_${seconds}`, `when:${slot(nowMs, seconds)}`);
      lastMs = nowMs;
    }
  }
}

async function feed(context: FaceControllerContext, pool: EventPool, listener: Process): Promise<void> {
  while (!context.signal.aborted) {
    await callWorker(context, listener, { verb: "ready" });
    await pool.deliverNext((text) => callWorker(context, listener, { verb: "event", text }), context.signal);
  }
}

function subject({ spec }: Process): string {
  return `processname:${spec.name} groupname:${spec.group}`;
}
