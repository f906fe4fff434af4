/** The part of the service on every node: it says whether its machine needs a reboot, and reboots it once for each committed order. */
import type { ServiceHost } from "@revoada/fabric";
import { rebootingKey } from "@revoada/fabric/internal";
import { messageOf, Mutex, sleep } from "@revoada/utils";
import { gossiped, serviceName } from "../gossip.ts";
import type { MachineOrder } from "../records.ts";
import { Store } from "../store.ts";
import type { MachineAnswer, MachineRequest } from "./call.ts";
import type { Followed, System } from "./system.ts";

/** Lets the announcement spread, in case the command ends the daemon at once. */
const announceMs = 1_000;
/** A shutdown may kill the command before it stops the daemon. */
const doubtMs = 3_000;

type AgentHost = Pick<ServiceHost, "node" | "cluster" | "catalog" | "clock" | "logger" | "signal">;

/** The order that this daemon has followed. */
interface Attempt {
  readonly run: string;
  failure?: string | undefined;
}

export class Agent {
  readonly #host: AgentHost;
  readonly #system: System;
  readonly #mutex = new Mutex();
  #followed: Followed | undefined;
  #attempt: Attempt | undefined;
  /** Why the need for a reboot goes unnoticed. */
  problem: string | undefined;
  /** Set once the daemon stops. The announcement must outlast it. */
  isStopping = false;

  constructor(host: AgentHost, system: System) {
    this.#host = host;
    this.#system = system;
  }

  async start(): Promise<void> {
    const followed = this.#system.readFollowed();
    this.#followed = followed;
    this.#gossip(serviceName, gossiped.idle);
    try {
      if (followed !== undefined && followed.leftoverMs === undefined && followed.bootId !== this.#system.bootId())
        await this.#save({ ...followed, leftoverMs: this.#system.requiredMs() ?? 0 });
      this.#publish();
      this.#system.watchRequired(() => this.#publish(), this.#host.signal);
    } catch (error) {
      // A full disk or a lack of inotify instances must not keep the node from starting.
      this.problem = `cannot watch /run/reboot-required: ${messageOf(error)}. Repair that, then restart the node`;
    }
  }

  answer({ verb, run }: MachineRequest): Promise<MachineAnswer> {
    return this.#mutex.run(async () => {
      const bootId = this.#system.bootId();
      // The leader asks until it sees another boot.
      if (this.#hasBegun(run))
        return { bootId, hasBegun: true, obstacle: this.#attempt?.run === run ? this.#attempt?.failure : undefined };
      const obstacle = await this.#system.obstacle();
      if (verb === "reboot" && obstacle === undefined) await this.#follow(bootId);
      return { bootId, hasBegun: this.#hasBegun(run), obstacle };
    });
  }

  #publish(): void {
    const requiredMs = this.#system.requiredMs();
    const isRequired = requiredMs !== undefined && requiredMs !== this.#followed?.leftoverMs;
    this.#gossip(serviceName, isRequired ? gossiped.required : gossiped.idle);
  }

  async #save(followed: Followed): Promise<void> {
    await this.#system.writeFollowed(followed);
    this.#followed = followed;
  }

  /** A request only makes the node look. What counts is the order in the catalog. */
  async #follow(bootId: string): Promise<void> {
    const order = await new Store(this.#host).readOrder();
    if (order?.name !== this.#host.node.name || order.bootId !== bootId || this.#hasBegun(order.run)) return;
    const attempt: Attempt = { run: order.run };
    this.#attempt = attempt;
    void this.#reboot(order).then((failure) => (attempt.failure = failure));
  }

  #hasBegun(run: string | undefined): boolean {
    return run !== undefined && (this.#followed?.run === run || this.#attempt?.run === run);
  }

  /** Resolves with the reason if it fails, and never rejects. */
  async #reboot({ run, bootId, timeoutMs }: MachineOrder): Promise<string | undefined> {
    const { logger, signal } = this.#host;
    const isPresent = (): boolean => !this.isStopping && !signal.aborted && this.#attempt?.run === run;
    this.#gossip(rebootingKey, String(timeoutMs));
    await sleep(announceMs, this.#host);
    if (!isPresent()) return undefined;
    logger.warn("rebooting the machine", { run });
    const failure = await this.#save({ run, bootId })
      .then(() => this.#system.reboot(timeoutMs))
      .catch(messageOf);
    await sleep(failure === undefined ? timeoutMs : doubtMs, this.#host);
    if (!isPresent()) return undefined;
    this.#gossip(rebootingKey, "");
    return failure === undefined ? undefined : `failed to reboot: ${failure}`;
  }

  #gossip(key: string, value: string): void {
    if (!this.isStopping) this.#host.cluster.gossip().set(key, value);
  }
}
