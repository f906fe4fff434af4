/** The loops of a replica while the cluster has targets. */
import { join } from "node:path";
import { isFabricError, type ServiceProblem } from "@revoada/fabric";
import { hasReplica, isLeader } from "@revoada/service-kit/internal";
import { sleepAligned, TaskFailures } from "@revoada/utils";
import type { Outage } from "./calls.ts";
import { DeliveryQueue } from "./delivery-queue.ts";
import { type NotifyHost, serviceName } from "./host.ts";
import { outageFile, type OutageFile } from "./outage-file.ts";
import { QuorumWatch } from "./quorum-watch.ts";
import type { TargetEntry } from "./records.ts";
import { Relay } from "./relay.ts";
import { Reporter } from "./reporter.ts";
import { send, type Send } from "./send/send.ts";
import { Store } from "./store.ts";

const tickMs = 2_000;
const surveyMs = 30_000;
/** For each report, the leader copies its state and asks every node for measurements. */
const riskSurveyMs = 120_000;

/** What reaches beyond the cluster. */
export interface Effects {
  readonly send: Send;
  readonly file: OutageFile;
}

export class RunningNotifications {
  readonly relay: Relay;
  readonly #end = new AbortController();
  readonly #host: NotifyHost;
  readonly #store: Store;
  readonly #queue: DeliveryQueue;
  readonly #quorum: QuorumWatch;
  #reporter: Reporter | undefined;
  #receivers: readonly TargetEntry[] = [];
  #problems: readonly ServiceProblem[] = [];

  constructor(host: NotifyHost, effects: Effects = { send, file: outageFile(join(host.directory, serviceName)) }) {
    this.#host = { ...host, signal: AbortSignal.any([host.signal, this.#end.signal]) };
    this.#store = new Store(this.#host);
    this.relay = new Relay(this.#host, this.#store, effects.send);
    this.#queue = new DeliveryQueue(this.#host, this.#store, this.relay);
    this.#quorum = new QuorumWatch(this.#host, this.#store, this.#queue, effects.file);
  }

  /** Undefined on a node that can decrypt no target, so that the others do not leave the message to it. */
  get outage(): Outage | undefined {
    return this.#receivers.length === 0 ? undefined : this.#quorum.outage;
  }

  get problems(): readonly ServiceProblem[] {
    return this.#problems;
  }

  /** Resolves when the node stops or loses its replica, or the last target is removed. */
  async run(): Promise<void> {
    await this.#quorum.load();
    await Promise.all([
      this.#every(tickMs, "cannot send notifications", () => this.#deliver()),
      this.#every(tickMs, "cannot report a lost quorum", () => this.#quorum.check(this.#receivers)),
      this.#every(tickMs, "cannot report incidents and apps", () =>
        this.#asSender()?.checkOutages(this.#quorum.backMs),
      ),
      this.#every(tickMs, "cannot report stopped reboots", () => this.#asSender()?.checkReboots()),
      this.#every(surveyMs, "cannot report health problems", () => this.#asSender()?.checkProblems()),
      this.#every(riskSurveyMs, "cannot report risks", () => this.#asSender()?.checkRisks()),
      this.#every(surveyMs, "cannot report expiring credentials", () => this.#asSender()?.checkExpiries()),
    ]);
  }

  #asSender(): Reporter | undefined {
    this.#reporter = isLeader(this.#host) ? (this.#reporter ?? new Reporter(this.#host, this.#store)) : undefined;
    return this.#reporter;
  }

  async #deliver(): Promise<void> {
    const stored = await this.#store.read("stale");
    const { targets, journal } = stored;
    if (targets.length === 0 || !hasReplica(this.#host, this.#host.node.id)) {
      await this.#quorum.finish();
      return this.#end.abort();
    }
    if (isLeader(this.#host)) this.#queue.deliverQueue(stored);
    const receivers: TargetEntry[] = [];
    const problems: string[] = [];
    for (const target of targets) {
      const { id, name, kind } = target;
      try {
        await this.#store.open(target);
        if (kind !== "heartbeat") receivers.push(target);
        const failure = journal.failures[id];
        if (failure !== undefined)
          problems.push(`cannot notify ${name}: ${failure}. To try it, run: revoada notify test ${name}`);
      } catch (error) {
        if (!isFabricError(error, "ACCESS_SECRET_UNREADABLE")) throw error;
        problems.push(
          `cannot decrypt the target ${name}. Import its encryption.key, or run: revoada notify remove ${name}`,
        );
      }
    }
    this.#receivers = receivers;
    this.#problems = problems.map((message) => ({ subject: "notify", message, failsHealth: true }));
  }

  async #every(periodMs: number, task: string, round: () => Promise<void> | undefined): Promise<void> {
    const failures = new TaskFailures(task, this.#host);
    while (!this.#host.signal.aborted) {
      try {
        await round();
        failures.clear();
      } catch (error) {
        failures.record(error);
      }
      await sleepAligned(periodMs, this.#host);
    }
  }
}
