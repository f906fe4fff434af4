import type { Clock, ClusterNode, ClusterNodes, NodeId } from "@revoada/fabric";
import type { WitnessAnswer, WitnessedNode } from "@revoada/utils/runtime";

const askEveryMs = 250;
/** A machine has this long for its first answer. Questions begin with the suspicion, so this delays no failover of a silent machine. */
const firstAnswerMs = 1_000;
/** A machine that has answered counts as dead after this silence. */
const silenceMs = 3_000;
/** After an outage and after the start of this process, the time that nodes have to report. */
const reportMs = 5_000;

/** Options of {@link WitnessedNodes}. */
export interface WitnessedNodesOptions {
  readonly nodes: ClusterNodes;
  /** `askWitness` of `@revoada/utils/runtime`. */
  readonly ask: (node: WitnessedNode, timeoutMs: number) => Promise<WitnessAnswer>;
  /** `restartMs` of the active strategy's sessions. */
  readonly restartMs: () => number;
  readonly clock: Clock;
}

/** What is known of a node since it became suspect. */
interface Absence {
  sinceMs: number;
  /** It is undecided until then, unless its machine says otherwise. */
  reportByMs: number;
  answer: { readonly isRunning: boolean; readonly atMs: number } | undefined;
  /** Undefined once it is lost, which lasts until it is alive again. */
  silence: ClusterNode["silence"];
}

/**
 * Adds `silence` to the nodes of a cluster: it tells a dead machine from one whose daemon crashed or stalls, by asking the machine, and from an
 * outage of the whole network, in which this node cannot judge others.
 */
export class WitnessedNodes implements ClusterNodes, Disposable {
  readonly #options: WitnessedNodesOptions;
  readonly #absences = new Map<NodeId, Absence>();
  readonly #listeners = new Set<() => void>();
  readonly #unsubscribe: () => void;
  #outageSinceMs: number | undefined;
  #cancelRound: (() => void) | undefined;
  #isClosed = false;

  constructor(options: WitnessedNodesOptions) {
    this.#options = options;
    this.#unsubscribe = options.nodes.onChange(() => this.#update(true));
    this.#update();
    for (const absence of this.#absences.values()) absence.reportByMs = options.clock.monotonicMs() + reportMs;
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#unsubscribe();
    this.#cancelRound?.();
  }

  formation(): ReturnType<ClusterNodes["formation"]> {
    return this.#options.nodes.formation();
  }

  membership(): ReturnType<ClusterNodes["membership"]> {
    return this.#options.nodes.membership();
  }

  leader(): NodeId | undefined {
    return this.#options.nodes.leader();
  }

  order(...given: Parameters<ClusterNodes["order"]>): Promise<void> {
    return this.#options.nodes.order(...given);
  }

  async checkOrder(...given: Parameters<ClusterNodes["order"]>): Promise<void> {
    await this.#options.nodes.checkOrder?.(...given);
  }

  list(): readonly ClusterNode[] {
    return this.#options.nodes.list().map((node) => {
      // The change may not have been announced yet.
      const { silence } = this.#absences.get(node.id) ?? { silence: "undecided" as const };
      return node.isAlive || silence === undefined ? node : { ...node, silence };
    });
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #update(isNews = false): void {
    if (this.#isClosed) return;
    const { nodes, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const all = nodes.list();
    const { members } = nodes.membership();
    const absent = new Map(
      all.filter(({ id, isAlive }) => !isAlive || members.get(id)?.status === "suspect").map((one) => [one.id, one]),
    );
    for (const id of this.#absences.keys()) if (!absent.has(id)) this.#absences.delete(id);
    for (const id of absent.keys())
      if (!this.#absences.has(id))
        this.#absences.set(id, { sinceMs: nowMs, reportByMs: 0, answer: undefined, silence: "undecided" });
    const isOutage = this.#isOutage(all, nowMs);
    let hasChanged = isNews;
    for (const [id, absence] of this.#absences) {
      if (absence.silence === undefined) continue;
      if (isOutage) Object.assign(absence, { sinceMs: nowMs, reportByMs: nowMs + reportMs });
      const silence = this.#judge(absence, nowMs) ?? (absent.get(id)?.isAlive === true ? "undecided" : undefined);
      hasChanged ||= silence !== absence.silence;
      absence.silence = silence;
    }
    if (this.#cancelRound === undefined) this.#askAll([...absent.values()]);
    if (hasChanged) for (const listener of this.#listeners) listener();
  }

  /** True while this node hears no majority of the voters, or, for the restart period, none of several nodes that were there. */
  #isOutage(all: readonly ClusterNode[], nowMs: number): boolean {
    const { nodes, restartMs } = this.#options;
    const voters = all.filter(({ id }) => nodes.formation().nodes.get(id)?.replica === "voter");
    const heard = voters.filter(({ id }) => !this.#absences.has(id));
    const undecided = [...this.#absences.values()].filter(({ silence }) => silence !== undefined);
    const isAlone = all.length - this.#absences.size <= 1 && undecided.length > 1;
    const hasMajority = voters.length === 0 || 2 * heard.length > voters.length;
    this.#outageSinceMs = isAlone ? (this.#outageSinceMs ?? nowMs) : undefined;
    return !hasMajority || (isAlone && nowMs - (this.#outageSinceMs ?? nowMs) < restartMs());
  }

  #judge({ sinceMs, reportByMs, answer }: Absence, nowMs: number): ClusterNode["silence"] {
    const isRunning = answer?.isRunning === true && nowMs - answer.atMs < silenceMs;
    if (isRunning && nowMs - sinceMs < this.#options.restartMs()) return "restarting";
    const isAwaited = answer === undefined && nowMs - sinceMs < firstAnswerMs;
    return isAwaited || nowMs < reportByMs ? "undecided" : undefined;
  }

  #askAll(absent: readonly ClusterNode[]): void {
    const { ask, clock } = this.#options;
    for (const node of absent) {
      const absence = this.#absences.get(node.id);
      if (absence?.silence === undefined) continue;
      this.#cancelRound ??= this.#planRound();
      void ask(node, silenceMs).then((answer) => {
        if (answer === "silent") return;
        absence.answer = { isRunning: answer === "running", atMs: clock.monotonicMs() };
        return this.#update();
      });
    }
  }

  #planRound(): () => void {
    const { clock } = this.#options;
    const dueMs = clock.monotonicMs() + askEveryMs;
    return clock.schedule(askEveryMs, () => {
      this.#cancelRound = undefined;
      const nowMs = clock.monotonicMs();
      // This process has stalled, and has asked nobody meanwhile.
      if (nowMs - dueMs > askEveryMs)
        for (const one of this.#absences.values()) one.reportByMs = Math.max(one.reportByMs, nowMs + firstAnswerMs);
      this.#update();
    });
  }
}
