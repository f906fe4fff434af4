import { clusterAllows } from "@revoada/utils";
import { type PersistentVolume, singletonAnnotation } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { chooseStandbys, hasRefused, sharedNodes } from "../core/choice.ts";
import { holdersOf, type JobRun, type VolumeRecord } from "../core/record.ts";
import type { Report } from "../core/report.ts";
import type { Jobs, Situation } from "../core/situation.ts";
import { recordOf, recordRef } from "../records.ts";
import type { ControllerContext } from "./context.ts";
import { endedJobs, storedJob } from "./jobs.ts";
import { companionsOf, lacksRuntime, membersFor, volumesServedBy } from "./members.ts";
import { hasSessionEnded, readEpoch, readSession, readStranded } from "./session.ts";
import { Spreader } from "./spreader.ts";
import { VolumeHistory } from "./volume-history.ts";

/** `"true"` on a pod says that its standby volumes may come back from different moments. */
const independentAnnotation = "revoada.dev/independent-volumes";
/** For this long, a node that has refused a volume is not asked again. */
const refusalMs = 20_000;

/** Finds the situation of a volume. */
export class Observer {
  readonly #context: ControllerContext;
  /** By volume and node. */
  readonly #refusals = new Map<string, { readonly report: Report; readonly untilMs: number }>();
  readonly #histories = new Map<string, VolumeHistory>();
  readonly #spreader = new Spreader();

  constructor(context: ControllerContext) {
    this.#context = context;
  }

  /** Reads the cache at once, then the session, then the reports. So a copy's age is measured after the last moment at which the primary could write. */
  async observe(record: VolumeRecord, volume: PersistentVolume): Promise<Situation> {
    const { cache, clock, peers, sessionTtlMs } = this.#context;
    const { id, primary } = record;
    const history = this.#historyOf(record);
    const unfinished = cache.podsOf(volume).map(({ object }) => object);
    const pods = unfinished.filter(({ metadata }) => !metadata.deletionTimestamp);
    const ended = { waiting: endedJobs(cache, record, false), all: endedJobs(cache, record, true) };
    const granted = cache.attachedTo(volume);
    const attachedTo = granted.includes(primary) ? primary : granted[0];
    const companions = companionsOf(cache, pods, id).flatMap(
      (other) => recordOf(cache.informer.get(recordRef(other))) ?? [],
    );
    const shared = sharedNodes(record, companions, (other, node) => this.#refusals.has(`${other} ${node}`));
    const members = membersFor(this.#context, record, volume, shared, history);
    const isScattered = companions.length > 0 && !record.standbys.some(({ node }) => shared.has(node));
    // A wait must outlast the gap between two pods, or each new one would be bound to a standby and displaced again.
    if (pods.length > 0 || record.outage === undefined)
      history.needsConsent = isScattered ? "no standby has all volumes of its pod" : this.#needsConsent(pods, id);
    const hasEnded = attachedTo !== primary && (await hasSessionEnded(this.#context, record));
    const keepsPods = clusterAllows(this.#context.nodes, "manualFailover");
    const isStuck = lacksRuntime(cache, primary);
    const isAway = keepsPods && (isStuck || members.get(primary)?.standing !== "alive");
    const stranded = isAway ? await readStranded(this.#context, record, unfinished) : undefined;
    const askedMs = clock.monotonicMs();
    const asked = record.isSearching ? [...members.keys()] : holdersOf(record);
    const others = await peers.reports(
      asked.filter((node) => node !== primary),
      record,
    );
    const wallMs = clock.wallMs();
    const reports = new Map([...others, ...(await peers.reports([primary], record))]);
    // It would never close its term, so it counts as silent.
    if (isStuck && reports.get(primary)?.isInUse === true) reports.delete(primary);
    const { renewedMs, mayOutlastSession } = reports.has(primary)
      ? { renewedMs: clock.monotonicMs(), mayOutlastSession: false }
      : await readSession(this.#context, record, unfinished);
    const situation = {
      members,
      reports,
      attachedTo,
      hasPods: pods.length > 0,
      hasSessionEnded: hasEnded,
      // Counted from before the reports, as the ages are, so that the age at the last renewal is never understated.
      renewedAgoMs: renewedMs === undefined || history.isTakingOver(renewedMs) ? undefined : askedMs - renewedMs,
      mayOutlastSession,
      keepsPods,
      stranded,
      primaryAwayMs: this.#context.awayMs(primary),
      rememberedAgesMs: history.agesMs(record, askedMs),
      lagging: new Set<string>(),
      epoch: await readEpoch(this.#context),
      sessionTtlMs: sessionTtlMs(),
      needsConsent: history.needsConsent,
      jobs: this.#jobsOf(record, reports.has(primary) ? ended.waiting : ended.all, askedMs),
      wallMs,
    };
    history.noteAges(record, situation, askedMs);
    history.dataBytes = reports.get(primary)?.usedBytes ?? history.dataBytes;
    const judged = { ...situation, ...history.lag.update(record, situation, askedMs) };
    const related = { neighbours: volumesServedBy(cache, primary), hasCompanions: companions.length > 0 };
    const weighed = this.#spreader.begin(record, judged, related, clock.monotonicMs());
    return this.#spreader.end(record, await this.#askCandidates(record, weighed, new Set(asked)), clock.monotonicMs());
  }

  forget(id: string): void {
    this.#histories.delete(id);
    this.#spreader.forget(id);
  }

  #historyOf({ id, since }: VolumeRecord): VolumeHistory {
    const known = this.#histories.get(id);
    const history = known?.since === since ? known : new VolumeHistory(since, this.#context.clock.monotonicMs());
    // A new primary needs a standby before it has measured its files.
    history.dataBytes ??= known?.dataBytes;
    this.#histories.set(id, history);
    return history;
  }

  /** `ended` was read before `askedMs`. */
  #jobsOf(record: VolumeRecord, ended: readonly JobRun[], askedMs: number): Jobs {
    const keyOf = ({ uid, run }: JobRun): string => `${uid} ${run}`;
    const agesMs = this.#historyOf(record).endedJobs.update([...ended, ...(record.jobs ?? [])].map(keyOf), askedMs);
    return {
      ended,
      seenAgoMs: (job) => agesMs.get(keyOf(job)) ?? 0,
      exists: (job) => storedJob(this.#context.cache, record, job) !== undefined,
    };
  }

  /** Adds reports until the choice names only nodes that were asked. */
  async #askCandidates(record: VolumeRecord, given: Situation, asked: Set<string>): Promise<Situation> {
    const { peers, clock } = this.#context;
    const situation = { ...given, reports: new Map(given.reports), silent: asked.difference(given.reports) };
    const nowMs = clock.monotonicMs();
    const volume = { ...record, dataBytes: this.#historyOf(record).dataBytes };
    const keyOf = (node: string): string => `${record.id} ${node}`;
    const nextCandidate = (): string | undefined => chooseStandbys(record, situation).find((node) => !asked.has(node));
    for (const [key, { untilMs }] of this.#refusals) if (untilMs < nowMs) this.#refusals.delete(key);
    for (let node = nextCandidate(); node !== undefined; node = nextCandidate()) {
      asked.add(node);
      const known = node === record.move?.to ? undefined : this.#refusals.get(keyOf(node))?.report;
      const report = known ?? (await peers.reports([node], volume)).get(node);
      if (report === undefined) situation.silent.add(node);
      else situation.reports.set(node, report);
    }
    for (const [node, report] of situation.reports)
      if (hasRefused(record, node, situation) && !this.#refusals.has(keyOf(node)))
        this.#refusals.set(keyOf(node), { report, untilMs: nowMs + refusalMs });
    return situation;
  }

  #needsConsent(pods: readonly Pod[], id: string): string | undefined {
    if (pods.some(({ metadata }) => metadata.annotations?.[singletonAnnotation] === "false"))
      return `its pod has ${singletonAnnotation}: "false", and so runs on when its node is cut off`;
    const coupled = pods.filter(({ metadata }) => metadata.annotations?.[independentAnnotation] !== "true");
    if (companionsOf(this.#context.cache, coupled, id).length === 0) return undefined;
    return `its pod has several standby volumes, which are copied at different moments, and lacks ${independentAnnotation}: "true"`;
  }
}
