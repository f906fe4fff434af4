import {
  type CatalogEntry,
  type Formation,
  type Incident,
  type NodeId,
  type NodeRecord,
  replicasOf,
} from "@revoada/fabric";
import { announcedRebootMs, sessionTimings, shortId } from "@revoada/fabric/internal";
import { nameKey } from "@revoada/formation/internal";
import type { CoreContext } from "@revoada/host/internal/service";
import { memberKeys } from "@revoada/topology";
import { ignore } from "@revoada/utils";
import type { Absence } from "./core/absence.ts";
import type { Sighting } from "./core/blocks.ts";
import { RevisionTimes } from "./core/revision-times.ts";
import type { Testimony } from "./names.ts";

const maxRemembered = 256;
/** The controllers may learn of a death before this node does. */
const headStartMs = 1_000;
/** The machines of a cluster do not boot equally fast. */
const bootMs = 30_000;

export type IncidentContext = Pick<
  CoreContext,
  "cluster" | "node" | "nodes" | "transport" | "clock" | "logger" | "metrics" | "service" | "directory" | "signal"
>;

/** A time in which this node had no quorum, and heard no majority of the voters. */
export interface Outage {
  readonly id: string;
  readonly nodes: Incident["nodes"];
  readonly lostMs: number;
  /** Of the last leader, and of the formation then. */
  readonly term: number;
  readonly generation: number;
  /** Until then it is no incident: the voters would not count as dead, or have announced a restart. */
  readonly graceUntilMs: number;
}

/** Remembers when this node saw deaths, outages and revisions. Every node does, since any may lead by the time that they are recorded. */
export class Observer {
  readonly times: RevisionTimes = new RevisionTimes();
  /** The outages that have ended. The recorder removes them. */
  readonly outages: (Outage & { readonly restoredMs: number })[] = [];
  /** The members that have not started with the cluster. The recorder removes them. */
  readonly absences: Map<NodeId, Absence> = new Map();
  /** The names of the Nodes that may be marked as lost for their session. */
  readonly sessionless: Set<string> = new Set();
  /** The PersistentVolumes that have lost writes in a failover. Absent until this node records, and has read them. */
  failedOver: readonly CatalogEntry[] | undefined;
  readonly #context: IncidentContext;
  /** Of nodes that are not evicted yet. */
  readonly #deaths = new Map<NodeId, Sighting>();
  readonly #evictions: (Sighting & { readonly node: NodeId; readonly above: number; readonly upTo: number })[] = [];
  #formation: Formation;
  #leaderTerm: number | undefined;
  #outage: Outage | undefined;
  /** Present from this node's first quorum until all members have been heard of, or have had time to boot. */
  #start: { revision: number; readonly atMs: number; readonly members: readonly NodeId[] } | undefined;

  constructor(context: IncidentContext) {
    this.#context = context;
    this.#formation = context.cluster.formation();
  }

  /** The present outage. */
  get outage(): Outage | undefined {
    return this.#outage;
  }

  get hasSeenLoss(): boolean {
    return this.#evictions.length > 0 || [...this.#formation.nodes.values()].some(({ state }) => state === "failed");
  }

  nameOf(node: NodeId): string {
    const { cluster, nodes } = this.#context;
    return cluster.names().of(node) ?? nodes.membership().members.get(node)?.keys.get(nameKey) ?? shortId(node);
  }

  sightingOf({ node, height }: { readonly node: NodeId; readonly height: number }): Sighting | undefined {
    return this.#evictions.find((one) => one.node === node && one.above < height && height <= one.upTo);
  }

  testify(node: string): Testimony {
    const { cluster } = this.#context;
    const { quorum, quorumSinceMs } = cluster.replica().consensus.status();
    const silentMs = cluster.gossip().silence?.(node as NodeId).silentMs;
    return { silentMs, quorumMs: quorum ? quorumSinceMs : undefined };
  }

  /** Call after each change of gossip, formation or leader. True if the quorum may be about to end or return, or a member to count as absent, which no event reports. */
  look(): boolean {
    const { cluster, nodes } = this.#context;
    const before = this.#formation;
    const formation = cluster.formation();
    this.#formation = formation;
    if (!cluster.replica().holdsReplica()) {
      [this.#outage, this.#leaderTerm] = [undefined, undefined];
      this.#deaths.clear();
      this.outages.length = 0;
      return false;
    }
    const { members } = nodes.membership();
    const isPlanned = (id: NodeId): boolean => members.get(id)?.keys.get(memberKeys.restarting) === "1";
    for (const [node, record] of before.nodes) {
      if (record.state === "failed") continue;
      const member = members.get(node);
      const state = formation.nodes.get(node)?.state;
      const deadMs = member?.status === "dead" ? member.statusSinceMs : undefined;
      const known = this.#deaths.get(node);
      this.#deaths.delete(node);
      if (state === undefined || (deadMs === undefined && state !== "failed")) continue;
      const sighting = known ?? { ...this.#sight(node, record, deadMs), isPlanned: isPlanned(node) };
      if (state !== "failed") this.#deaths.set(node, sighting);
      else this.#evictions.push({ ...sighting, node, above: before.generation, upTo: formation.generation });
      if (this.#evictions.length > maxRemembered) this.#evictions.shift();
    }
    const voters = replicasOf(formation, "voter");
    // A node that is alone can only suspect the others.
    const unheard = voters.filter((id) => members.get(id)?.status !== "alive");
    const isUnsettled = this.#lookAtQuorum(
      2 * unheard.length > voters.length ? unheard : undefined,
      unheard.every(isPlanned),
      Math.min(...unheard.map((id) => announcedRebootMs(members.get(id)?.keys))),
    );
    return this.#lookForAbsences() || isUnsettled;
  }

  #lookForAbsences(): boolean {
    const { nodes, clock } = this.#context;
    const { members } = nodes.membership();
    const isUnheard = (id: NodeId): boolean =>
      !members.has(id) && (this.#formation.nodes.get(id)?.state ?? "failed") !== "failed";
    for (const id of this.absences.keys()) if (!isUnheard(id)) this.absences.delete(id);
    if (this.#start === undefined) return false;
    const { revision, atMs } = this.#start;
    const unheard = this.#start.members.filter(isUnheard);
    const waitedMs = clock.monotonicMs() - atMs;
    if (unheard.length > 0 && waitedMs < bootMs) return true;
    const noticedMs = Math.round(clock.wallMs() - waitedMs);
    for (const id of unheard) this.absences.set(id, { node: { id, name: this.nameOf(id) }, revision, noticedMs });
    this.#start = undefined;
    return false;
  }

  #sight(node: NodeId, record: NodeRecord, deadMs: number | undefined): Omit<Sighting, "isPlanned"> {
    const { cluster, nodes, clock } = this.#context;
    const nowMs = clock.wallMs();
    const [lostMs, noticedMs] = [cluster.gossip().silence?.(node).silentMs, deadMs].map((agoMs) =>
      agoMs === undefined || deadMs === undefined ? undefined : Math.round(nowMs - agoMs),
    );
    const isUnheard = !nodes.membership().members.has(node);
    const start = isUnheard ? this.#start : undefined;
    const revision = start?.revision ?? this.times.revisionAt(lostMs ?? nowMs - headStartMs);
    return { ...record, name: this.nameOf(node), lostMs, noticedMs, revision, isUnheard };
  }

  async #noteFirstQuorum(): Promise<void> {
    const { cluster, clock, signal } = this.#context;
    const start = { revision: 0, atMs: clock.monotonicMs(), members: [...this.#formation.nodes.keys()] };
    this.#start = start;
    // Not from within the replica's own notification.
    const { consensus } = await Promise.resolve(cluster.replica());
    await consensus.readBarrier({ signal }).catch(ignore("this only delays the next step"));
    this.times.forget();
    start.revision = this.times.revisionAt(Infinity);
  }

  #lookAtQuorum(unheard: readonly NodeId[] | undefined, isPlanned: boolean, rebootMs: number): boolean {
    const { cluster, clock } = this.#context;
    const { quorum, quorumSinceMs, term, leader } = cluster.replica().consensus.status();
    const { sessions, membership } = cluster.declaration.strategy;
    const sinceMs = Math.round(clock.wallMs() - quorumSinceMs);
    if (quorum && leader !== undefined) {
      if (this.#leaderTerm === undefined) void this.#noteFirstQuorum();
      const ended = this.#outage;
      if (ended !== undefined && sinceMs >= ended.graceUntilMs && this.outages.length < maxRemembered)
        this.outages.push({ ...ended, restoredMs: sinceMs });
      [this.#outage, this.#leaderTerm] = [undefined, term];
    }
    // A node that starts without a quorum has not seen it end.
    if (this.#leaderTerm === undefined) return false;
    if (!quorum && unheard !== undefined)
      this.#outage ??= {
        id: `q${this.#leaderTerm}`,
        nodes: unheard.map((id) => ({ id, name: this.nameOf(id) })).toSorted((a, b) => (a.name < b.name ? -1 : 1)),
        lostMs: sinceMs,
        term: this.#leaderTerm,
        generation: this.#formation.generation,
        graceUntilMs:
          sinceMs + Math.max(rebootMs, isPlanned ? sessionTimings(sessions).restartMs : membership.suspicionMs),
      };
    return unheard !== undefined || this.#outage !== undefined;
  }
}
