/** One node's access to the apps. The leader checks them, and the others ask it. */
import { type App, type AppsReport, FabricError, InvalidValueError, isFabricError } from "@revoada/fabric";
import { isLeader, isLimited, refuseLimited } from "@revoada/service-kit/internal";
import { hint, ignore, messageOf, Notifier, sleep, unlessAborted, waitAtMost, whenAborted } from "@revoada/utils";
import { errandCall, reportCall } from "./calls.ts";
import type { Checker } from "./checker.ts";
import { byName, unknownApp } from "./describe.ts";
import type { AppsHost } from "./host.ts";
import { withChange } from "./judge/history.ts";
import { Machines } from "./judge/machines.ts";
import type { MutedApp } from "./methods.ts";
import type { MonitoringGaps } from "./monitoring-gaps.ts";
import { type Question, withWait } from "./question.ts";
import { type Mute, Store } from "./store.ts";

/** What the way to the leader and back may add to a wait. */
const marginMs = 2_000;
/** What the way to another node and back may add to a request. */
const errandMarginMs = 3_000;
/** A new leader has the repair of the cluster to do first. A question does not wait for it. */
const leadMs = 2_000;

function unavailable(message: string): FabricError {
  return new FabricError("RAFT_LAGGING", message, { retryable: true });
}

function withMute(app: App, mute: Mute | undefined, nowMs: number): App {
  const isMuted = mute !== undefined && nowMs < (mute.untilMs ?? Infinity);
  return isMuted ? { ...app, isMuted, mutedUntilMs: mute.untilMs } : app;
}

export class NodeApps {
  readonly #host: AppsHost;
  readonly #gaps: Pick<MonitoringGaps, "beganMs">;
  readonly #store: Store;
  readonly #machines: Machines;
  readonly #changed = new Notifier();
  #checker: Checker | undefined;
  #isAsked = false;

  constructor(host: AppsHost, gaps: Pick<MonitoringGaps, "beganMs">) {
    const { cluster, nodes, clock, signal } = host;
    this.#host = host;
    this.#gaps = gaps;
    this.#store = new Store(cluster.catalog());
    this.#machines = new Machines(nodes, {
      node: host.node.name,
      atMs: cluster.origin().founding ? 0 : clock.wallMs(),
    });
    // A node that becomes the leader after a reboot has ended must know that it was planned.
    const observe = (): void => {
      if (cluster.replica().holdsReplica()) this.#machines.observe(clock.wallMs());
    };
    whenAborted(signal, nodes.onChange(observe));
  }

  /** Undefined unless this node checks them. */
  get checked(): readonly App[] | undefined {
    return isLeader(this.#host) ? this.#checker?.apps : undefined;
  }

  /** Never rejects. */
  async report(question: Question): Promise<AppsReport> {
    const { logger, signal } = this.#host;
    const startMs = this.#host.clock.monotonicMs();
    try {
      const apps = await this.#askLeader(question);
      if (question.details !== true) return { apps };
      const { protectionOf } = await import("./protection.ts");
      const leftMs = Math.max(question.waitMs / 4, startMs + question.waitMs - this.#host.clock.monotonicMs());
      const protection = await protectionOf(this.#host, apps, leftMs);
      return { apps: apps.map((app) => ({ ...app, ...protection.get(app.id) })) };
    } catch (error) {
      if (!isFabricError(error) && !signal.aborted) logger.warn("cannot report the apps", { error });
      return { unknown: messageOf(error), apps: await this.#stored(question) };
    }
  }

  /** Answers this node or a peer. */
  async answer({ ask, details, waitMs }: Question): Promise<readonly App[]> {
    const { clock, signal } = this.#host;
    const endMs = clock.monotonicMs() + waitMs;
    const checker = await this.#checkerWithin(waitMs);
    const leftMs = Math.max(0, endMs - clock.monotonicMs());
    const late = await (ask === undefined ? checker?.settle(leftMs) : checker?.ask(ask, leftMs));
    const apps = this.checked;
    if (apps === undefined) throw unavailable("the leader has just begun to check them");
    const mutes = await this.#store.mutes({ consistency: "stale", signal });
    return apps.map((app) => ({
      ...withMute(app, mutes.get(app.id), clock.wallMs()),
      ...(late?.has(app.id) === true && { state: "unknown", sinceMs: undefined, fault: undefined, planned: undefined }),
      ...(details === true && { history: checker?.historyOf(app.id) }),
    }));
  }

  /** Undefined ends the mute. */
  async setMute(name: string, mute: Mute | undefined, signal: AbortSignal): Promise<MutedApp> {
    const apps = await this.#askLeader(withWait({ waitMs: 10_000 }));
    const found = apps.find((app) => app.id === name) ?? apps.find((app) => app.name === name);
    // The mute of an app that is gone must not wait for the next one of its name.
    const muted = mute === undefined ? [...(await this.#store.mutes({ signal })).keys()] : [];
    const id = found?.id ?? muted.find((one) => one === name || one === `default/${name}`);
    if (id === undefined) {
      const names = apps.map((app) => app.name);
      throw new FabricError("APPS_NOT_FOUND", `there is no app ${JSON.stringify(name)}${hint(name, names)}`);
    }
    if (mute === undefined && found?.isMuted === true && !muted.includes(id))
      throw new InvalidValueError("APP", name, "an app that was muted by hand: a copy sends no messages");
    await this.#store.setMute(id, mute, signal);
    return { id, name: found?.name ?? name, isMuted: mute !== undefined, mutedUntilMs: mute?.untilMs };
  }

  /** Checks the apps on the leader, until the signal aborts. */
  async check(signal: AbortSignal): Promise<void> {
    const end = new AbortController();
    const host = { ...this.#host, signal: AbortSignal.any([signal, end.signal]) };
    try {
      await unlessAborted(this.#runChecker(host), signal);
    } finally {
      end.abort();
      this.#checker = undefined;
      this.#isAsked = false;
      this.#changed.notify();
    }
  }

  async #runChecker(host: AppsHost): Promise<void> {
    const gapBeganMs = await this.#gaps.beganMs();
    await Promise.race([sleep(leadMs, host), this.#changed.until(() => this.#isAsked, host.signal)]);
    const { Checker } = await import("./checker.ts");
    host.signal.throwIfAborted();
    this.#checker = new Checker(host, {
      store: this.#store,
      machines: this.#machines,
      gapBeganMs,
      dispatch: ({ id }, errand) =>
        errandCall.ask(this.#host, id, errand, { timeoutMs: errand.timeoutMs + errandMarginMs }),
    });
    this.#changed.notify();
    await this.#checker.run();
  }

  async #checkerWithin(waitMs: number): Promise<Checker | undefined> {
    if (this.#checker !== undefined || !isLeader(this.#host)) return this.#checker;
    this.#isAsked = true;
    this.#changed.notify();
    const isThere = (): boolean => this.#checker !== undefined || !isLeader(this.#host);
    await waitAtMost(waitMs, Promise.allSettled([this.#changed.until(isThere, this.#host.signal)]), this.#host);
    return this.#checker;
  }

  async #askLeader(question: Question): Promise<readonly App[]> {
    const { node, nodes } = this.#host;
    refuseLimited(this.#host, node.id, "read the state of apps");
    const leader = nodes.leader();
    if (leader === undefined || (leader === node.id && !isLeader(this.#host)))
      throw new FabricError("RAFT_NO_QUORUM", "there is no quorum", { retryable: true });
    try {
      return (await reportCall.ask(this.#host, leader, question, { timeoutMs: question.waitMs + marginMs })).apps;
    } catch (error) {
      if (!isFabricError(error, "TRANSPORT_UNSUPPORTED")) throw error;
      throw unavailable("the leader is starting");
    }
  }

  /** The apps of this node's replica. Their histories end with a time that is not known. */
  async #stored({ details }: Question): Promise<readonly App[]> {
    const { node, cluster, clock, signal } = this.#host;
    if (signal.aborted || !cluster.replica().holdsReplica() || isLimited(this.#host, node.id)) return [];
    const options = { consistency: "stale", signal } as const;
    const read = Promise.all([this.#store.records(options), this.#store.mutes(options)]);
    const [records, mutes] = (await read.catch(ignore("the report says that nothing is known"))) ?? [];
    const { quorum, quorumSinceMs } = cluster.replica().consensus.status();
    const sinceMs = quorum ? undefined : Math.round(clock.wallMs() - quorumSinceMs);
    const apps = [...(records?.values() ?? [])]
      .filter(({ goneMs }) => goneMs === undefined)
      .map((record) => ({
        ...withMute(unknownApp(record, records ?? new Set()), mutes?.get(record.id), clock.wallMs()),
        sinceMs,
        ...(details === true && {
          history: withChange(record.changes, { atMs: sinceMs ?? clock.wallMs(), state: "unknown" }),
        }),
      }));
    return apps.toSorted(byName);
  }
}
