import { setImmediate } from "node:timers/promises";
import { encodeChainFile, readExcerpt } from "@revoada/attest-blake3";
import { appsKey, FabricError, isFabricError, type NodeId, risksKey } from "@revoada/fabric";
import { ignore, onAbort, sleep, waitAtMost } from "@revoada/utils";
import type { PersistentVolume } from "@revoada/workload/internal/objects";
import { AppChecks } from "./app-checks.ts";
import { withAbsence } from "./core/absence.ts";
import { awaitsApp, withAnswers } from "./core/answers.ts";
import { withBlocks, withSeal, withVote } from "./core/blocks.ts";
import { appended, awaitsReport, bounded, type Entry, isWaiting, justEnded } from "./core/entry.ts";
import { withFailovers } from "./core/failovers.ts";
import { awaitsSession } from "./core/lost-session.ts";
import { withNeeds } from "./core/needs.ts";
import { reportMs, withLostPods, withPods } from "./core/programs.ts";
import { incidentOwner, incidentProtocol, type Testimony } from "./names.ts";
import type { IncidentContext, Observer } from "./observer.ts";
import { objectOfEntry, podsAt, podsOfWaiting, untilPodChange } from "./pod-history.ts";
import { withSessionLosses } from "./session-history.ts";
import { IncidentStore, type Journal, sealHeightsOf } from "./store.ts";

const askTimeoutMs = 500;
const maxAsked = 4;
/** How often waiting programs are looked at when none of their pods changes. */
const recheckMs = 30_000;
/** After reading pods, the recorder rests for this many times as long, up to a limit. */
const restFactor = 4;
const maxRestMs = 2_000;
/** Lets a node that has just returned report itself ready, before the cluster is judged. */
const settleMs = 5_000;
const riskWaitMs = 60_000;

/** Writes incidents from the chain, the history of pods, and what this node has observed. */
export class Recorder {
  readonly #context: IncidentContext;
  readonly #observer: Observer;
  readonly #wake: () => void;
  readonly #maxIncidents: number;
  readonly #store: IncidentStore;
  readonly #checks: AppChecks;
  /** Summaries of risks that wait to be stored, by the id of their incident. */
  readonly #nextLosses = new Map<string, string>();
  #watch = new AbortController();

  /** `wake` asks for another call of `record`. */
  constructor(context: IncidentContext, observer: Observer, wake: () => void, maxIncidents: number) {
    this.#maxIncidents = maxIncidents;
    this.#context = context;
    this.#observer = observer;
    this.#wake = wake;
    this.#store = new IncidentStore(context.cluster.catalog(), context.cluster.origin().genesis.clusterId);
    this.#checks = new AppChecks(context, wake);
    onAbort(context.signal, () => this.#watch.abort());
  }

  /** True if this node has something to store, even if it does not lead. */
  get hasPending(): boolean {
    return this.#nextLosses.size > 0;
  }

  /** Any node stores its outages, since the leader may have been down. */
  async record(isRecorder: () => boolean): Promise<void> {
    const { logger, signal } = this.#context;
    this.#watch.abort();
    try {
      while (this.#observer.outages[0] !== undefined) await this.#recordOutage(this.#observer.outages[0]);
      await this.#recordNextLosses();
      if (!isRecorder()) return;
      await this.#recordAbsences();
      await this.#recordSessionLosses();
      await this.#recordLosses(isRecorder);
    } catch (error) {
      const isPassing = isFabricError(error) && (error.retryable || error.code === "RAFT_OUTCOME_UNKNOWN");
      if (!isPassing && !signal.aborted) logger.warn("failed to record incidents; retrying", { error });
      throw error;
    }
  }

  async #recordOutage(outage: Observer["outages"][number]): Promise<void> {
    const { id, nodes, lostMs, restoredMs } = outage;
    const before = await this.#store.read({ signal: this.#context.signal });
    const isKnown = before.entries.some(
      (one) =>
        one.id === id || (one.kind === "quorum" && (one.restoredMs ?? 0) > lostMs && (one.lostMs ?? 0) < restoredMs),
    );
    if (await this.#wasCutOff(outage)) this.#observer.times.forget();
    else if (!isKnown) {
      const entries = appended(before.entries, { id, kind: "quorum", nodes, lostMs, restoredMs, blocks: [], pods: [] });
      if (!(await this.#write(before, { ...before, entries: bounded(entries, this.#maxIncidents) }, new Map()))) return;
    }
    this.#observer.outages.shift();
  }

  /** True if the others had a quorum while this node had none. */
  async #wasCutOff({ term, generation, lostMs, restoredMs }: Observer["outages"][number]): Promise<boolean> {
    const { cluster, nodes, transport } = this.#context;
    const { leader = nodes.leader(), term: nowTerm } = cluster.replica().consensus.status();
    // After a real outage, a leader may have its quorum a little earlier than this node.
    const middleMs = (lostMs + restoredMs) / 2;
    const shifts = cluster.shiftsAbove(generation);
    if (nowTerm === term || shifts.some(({ timeMs }) => timeMs > lostMs && timeMs < middleMs)) return true;
    if (leader === transport.localId) return false;
    const quorumSinceMs = leader && (await this.#ask(leader, "", "quorumMs"));
    if (quorumSinceMs !== undefined) return quorumSinceMs < middleMs;
    // A leader that does not run this service cannot tell.
    if (leader && nodes.membership().members.get(leader)?.keys.has(incidentOwner) === false) return false;
    throw new FabricError("RAFT_NO_QUORUM", "no leader has confirmed the outage", { retryable: true });
  }

  /** The time of a peer's observation on this node's clock. Undefined if it has none, is down, or does not run this service. */
  async #ask(peer: NodeId, about: string, age: keyof Testimony): Promise<number | undefined> {
    const { transport, clock, signal } = this.#context;
    try {
      const options = { timeoutMs: askTimeoutMs, signal };
      const answer = await transport.request(peer, incidentProtocol, Buffer.from(about), options);
      const agoMs = (JSON.parse(Buffer.from(answer).toString()) as Testimony)[age];
      const nowMs = clock.wallMs();
      return typeof agoMs === "number" && agoMs >= 0 && agoMs < nowMs ? Math.round(nowMs - agoMs) : undefined;
    } catch {
      return undefined;
    }
  }

  async #recordAbsences(): Promise<void> {
    const { cluster, signal } = this.#context;
    for (const [id, absence] of this.#observer.absences) {
      const pods = await podsAt(cluster.catalog(), [absence.node.name], absence.revision);
      const before = await this.#store.read({ signal });
      const entries = bounded(withAbsence(before.entries, absence, pods), this.#maxIncidents);
      if (!(await this.#write(before, { ...before, entries }, new Map()))) return this.#wake();
      this.#observer.absences.delete(id);
    }
  }

  async #recordSessionLosses(): Promise<void> {
    const before = await this.#store.read({ signal: this.#context.signal });
    const entries = await withSessionLosses(before.entries, this.#context, this.#observer);
    if (entries === before.entries) return;
    const after = { ...before, entries: bounded(entries, this.#maxIncidents) };
    if (!(await this.#write(before, after, new Map()))) this.#wake();
  }

  async #recordLosses(isRecorder: () => boolean): Promise<void> {
    const { cluster, nodes, clock, signal } = this.#context;
    const catalog = cluster.catalog();
    const before = await this.#store.read({ signal });
    const formation = cluster.formation();
    // Before the chain is read, which then has the evictions that preceded these failovers.
    const { failedOver } = this.#observer;
    const { after, runs } = await this.#readChain(before);
    const isNew = ({ sequence }: Entry): boolean => sequence > (before.entries.at(-1)?.sequence ?? 0);
    const timed = await Promise.all(
      after.entries.map(async (one) => (isNew(one) ? this.#withLastHeartbeat(one) : one)),
    );
    const startedMs = clock.monotonicMs();
    const revision = catalog.revision();
    const listed: Entry[] = [];
    for (const entry of timed)
      listed.push(withVote(isNew(entry) ? await this.#withLostPods(entry, listed) : entry, formation));
    const pods = await podsOfWaiting(catalog, this.#observer.times, listed);
    const sessionless = new Set(listed.filter(awaitsSession).map((entry) => entry.nodes[0]?.id));
    const isLost = (id: NodeId): boolean => formation.nodes.get(id)?.state === "failed" || sessionless.has(id);
    const members = nodes.list().map((one) => ({ ...one, isAlive: one.isAlive && !isLost(one.id) }));
    const now = { formation, pods, nodes: members, wallMs: clock.wallMs() };
    const apps = this.#context.service(appsKey);
    const { findings } = this.#checks;
    const followed = withPods(listed, now);
    const checked = apps === undefined ? followed : withAnswers(listed, followed, { ...now, findings });
    const entries = checked.map((entry) => withNeeds(entry, now));
    const restMs = Math.min(maxRestMs, restFactor * (clock.monotonicMs() - startedMs));
    if (!(await this.#write(before, this.#withFailovers({ ...after, entries }, failedOver), runs))) return this.#wake();
    const asked = entries.flatMap((entry) => entry.pods.filter(awaitsApp).map(({ program }) => program));
    if (apps !== undefined) this.#checks.follow(apps, asked, isRecorder);
    if (entries.some((entry) => entry.pods.some(isWaiting)) && !signal.aborted)
      void this.#wakeAtPodChange(entries, revision, restMs);
  }

  #withFailovers(journal: Journal, failedOver: Observer["failedOver"]): Journal {
    if (failedOver === undefined) return journal;
    const volumes = failedOver.flatMap((stored) => objectOfEntry<PersistentVolume>(stored) ?? []);
    const known = [...journal.entries.flatMap(({ nodes }) => nodes), ...this.#context.nodes.list()];
    const idOf = (node: string): NodeId => known.findLast(({ name }) => name === node)?.id ?? ("" as NodeId);
    const { entries, failovers } = withFailovers(journal, volumes, idOf);
    return { ...journal, entries: bounded(entries, this.#maxIncidents), failovers };
  }

  async #wakeAtPodChange(entries: readonly Entry[], revision: number, restMs: number): Promise<void> {
    const { cluster, clock } = this.#context;
    const watch = (this.#watch = new AbortController());
    const { signal } = watch;
    const changed = untilPodChange(cluster.catalog(), entries, { revision, signal }).catch(
      ignore("the incident is checked again in any case"),
    );
    const waitMs = entries.some(({ pods }) => pods.some(awaitsReport)) ? reportMs / 4 : recheckMs;
    await Promise.all([sleep(restMs, { clock, signal }), waitAtMost(waitMs, changed, { clock, signal })]);
    if (!signal.aborted) this.#wake();
    watch.abort();
  }

  /** Adds the blocks above the cursor, one run in each turn of the event loop. */
  async #readChain(before: Journal): Promise<{ readonly after: Journal; readonly runs: Map<number, Uint8Array> }> {
    const records = this.#context.cluster.chainRecords(before.sealHeight);
    const runs = new Map<number, Uint8Array>();
    let { height, sealHeight, entries } = before;
    let start = 0;
    for (const [index, { kind }] of records.entries()) {
      if (kind !== "seal" && index < records.length - 1) continue;
      const run = records.slice(start, index + 1);
      const blocks = readExcerpt(run);
      const unread = blocks.filter((block) => block.height > before.height);
      entries = bounded(withBlocks(entries, unread, this.#observer), this.#maxIncidents).map((entry) =>
        withSeal(entry, blocks),
      );
      [start, height] = [index + 1, blocks.at(-1)?.height ?? height];
      if (kind === "seal") sealHeight = height;
      if (kind === "seal" && sealHeightsOf(entries).has(height)) runs.set(height, encodeChainFile(run));
      await setImmediate();
    }
    return { after: { ...before, height, sealHeight, entries }, runs };
  }

  /** In a large cluster only some nodes get each node's heartbeats. */
  async #withLastHeartbeat(entry: Entry): Promise<Entry> {
    const { cluster, transport } = this.#context;
    const { lostMs, noticedMs, nodes } = entry;
    const node = nodes[0]?.id;
    if (lostMs !== undefined || noticedMs === undefined || node === undefined) return entry;
    const peers = (cluster.gossip().silence?.(node).observers ?? []).filter((id) => id !== transport.localId);
    const answers = await Promise.all(peers.slice(0, maxAsked).map((peer) => this.#ask(peer, node, "silentMs")));
    const heard = answers.flatMap((atMs) => (atMs !== undefined && atMs <= noticedMs ? atMs : []));
    return heard.length === 0 ? entry : { ...entry, lostMs: Math.max(...heard) };
  }

  /** Without a sighting it is not known which pods the node had. */
  async #withLostPods(entry: Entry, earlier: readonly Entry[]): Promise<Entry> {
    if (!entry.revision) return entry;
    const names = entry.nodes.map(({ name }) => name);
    return withLostPods(entry, await podsAt(this.#context.cluster.catalog(), names, entry.revision), earlier);
  }

  async #assessNextLoss(incidents: readonly string[]): Promise<void> {
    const risks = this.#context.service(risksKey);
    if (risks === undefined) return;
    await sleep(settleMs, this.#context);
    const { state, summary } = await risks.report({ waitMs: riskWaitMs });
    if (state === "unknown") return;
    for (const id of incidents) this.#nextLosses.set(id, summary);
    this.#wake();
  }

  async #recordNextLosses(): Promise<void> {
    for (const [id, nextLoss] of this.#nextLosses) {
      const before = await this.#store.read({ signal: this.#context.signal });
      const entries = before.entries.map((entry) => (entry.id === id ? { ...entry, nextLoss } : entry));
      if (!(await this.#write(before, { ...before, entries }, new Map()))) return this.#wake();
      this.#nextLosses.delete(id);
    }
  }

  async #write(before: Journal, after: Journal, runs: ReadonlyMap<number, Uint8Array>): Promise<boolean> {
    const { logger, metrics, signal } = this.#context;
    if (!(await this.#store.write(before, after, runs, signal))) return false;
    for (const { id, kind, nodes, sequence } of after.entries) {
      if (sequence <= (before.entries.at(-1)?.sequence ?? 0)) continue;
      logger.info("recorded an incident", { incident: id, kind, nodes: nodes.map(({ name }) => name).join(",") });
      metrics.count("revoada_incidents_total", 1, { kind });
    }
    // Today's risks say nothing about old evictions that were filled in from the chain.
    const observed = after.entries.filter(({ lostMs, noticedMs }) => (lostMs ?? noticedMs) !== undefined);
    const ended = justEnded(before.entries, observed);
    if (ended.length > 0) void this.#assessNextLoss(ended);
    return true;
  }
}
