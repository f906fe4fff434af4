/**
 * Reports a lost quorum. Nothing can be committed then, so the replicas that reach each other agree on one sender, and each keeps in a file
 * what was sent.
 */
import { overviewKey, rebootsKey, replicasOf } from "@revoada/fabric";
import { hasReplica } from "@revoada/service-kit/internal";
import { unlessFromFuture } from "@revoada/utils";
import type { Outage } from "./calls.ts";
import { rebootMs, startOf } from "./core/incidents.ts";
import type { Draft } from "./core/message.ts";
import { formatTime } from "./core/text.ts";
import type { DeliveryQueue } from "./delivery-queue.ts";
import { hasQuorum, type NotifyHost } from "./host.ts";
import type { OutageFile } from "./outage-file.ts";
import { askNodes } from "./peers.ts";
import type { TargetEntry } from "./records.ts";
import type { Store } from "./store.ts";

/** Longer than an election on slow machines. */
const graceMs = 10_000;
/** The machines of a cluster do not boot equally fast. */
const bootMs = 60_000;
const flapping = { returns: 2, withinMs: 3_600_000, upMs: 15 * 60_000 };

export class QuorumWatch {
  readonly #host: NotifyHost;
  readonly #store: Store;
  readonly #queue: DeliveryQueue;
  readonly #file: OutageFile;
  #outage: Outage | undefined;
  #saved: string | undefined;
  #hadQuorum = false;
  #state: { readonly hasQuorum: boolean; readonly sinceMs: number } | undefined;
  #returnsMs: readonly number[] = [];

  constructor(host: NotifyHost, store: Store, queue: DeliveryQueue, file: OutageFile) {
    this.#host = host;
    this.#store = store;
    this.#queue = queue;
    this.#file = file;
  }

  get outage(): Outage | undefined {
    return this.#outage;
  }

  /** When the quorum came back, until the journal has that. */
  get backMs(): number | undefined {
    if (this.#outage === undefined) return undefined;
    const { clock } = this.#host;
    return clock.wallMs() - (this.#state?.hasQuorum === true ? clock.monotonicMs() - this.#state.sinceMs : 0);
  }

  async load(): Promise<void> {
    this.#outage = await this.#file.read();
    this.#saved = JSON.stringify(this.#outage);
  }

  /** `targets` are those that this node can decrypt. */
  async check(targets: readonly TargetEntry[]): Promise<void> {
    const nowMs = this.#host.clock.monotonicMs();
    const isUp = hasQuorum(this.#host);
    if (this.#state?.hasQuorum !== isUp) this.#state = { hasQuorum: isUp, sinceMs: nowMs };
    this.#hadQuorum ||= isUp;
    const forMs = nowMs - this.#state.sinceMs;
    if (!isUp && targets.length > 0) await this.#reportLoss(targets, forMs);
    else if (isUp && this.#outage !== undefined) await this.#reportReturn(this.#outage, forMs);
    await this.#save();
  }

  /** For a node that has lost its replica or its targets, which only a quorum can decide. */
  async finish(): Promise<void> {
    if (this.#outage !== undefined) await this.#reportReturn(this.#outage, 0);
    this.#outage = undefined;
    await this.#save();
  }

  #graceMs(): number {
    const { nodes } = this.#host;
    if (!this.#hadQuorum) return bootMs;
    const { members } = nodes.membership();
    const missing = replicasOf(nodes.formation(), "voter")
      .map((id) => members.get(id))
      .filter((member) => member?.status !== "alive");
    return missing.length > 0 && missing.every((member) => member?.keys.get("restarting") === "1") ? rebootMs : graceMs;
  }

  #isOnlyVoterRebooting(): boolean {
    const { nodes, service } = this.#host;
    const rebooting = service(rebootsKey)?.present()?.node;
    const id = nodes.list().find(({ name }) => name === rebooting)?.id;
    return replicasOf(nodes.formation(), "voter").every((voter) => voter === id);
  }

  async #reportLoss(targets: readonly TargetEntry[], forMs: number): Promise<void> {
    const { node, nodes, cluster, clock, service } = this.#host;
    if (this.#outage === undefined && (forMs < this.#graceMs() || this.#isOnlyVoterRebooting())) return;
    // Absent while the cluster forms, and on a node that was removed.
    const stale = (await service(overviewKey)?.health())?.stale;
    if (stale === undefined) return;
    const others = nodes.list().filter(({ id, isAlive }) => isAlive && id !== node.id && hasReplica(this.#host, id));
    // A node sends only after a round in which the others could see its record. Of two that begin at once, one then sees the other.
    const wasAnnounced = this.#outage !== undefined;
    const reports = await askNodes(this.#host, others);
    // Only this node is cut off, and the majority reports that.
    if (hasQuorum(this.#host) || reports.some((one) => one.hasQuorum)) return;
    const { term } = cluster.replica().consensus.status();
    const known = reports.flatMap((one) => one.outage ?? []);
    const own = this.#outage ??
      known.find((one) => one.term >= term) ?? {
        id: this.#store.newId(),
        node: node.id,
        term,
        lostMs: Math.round(clock.wallMs() - forMs),
        delivered: [],
      };
    const outage = known.reduce(combine, own);
    this.#outage = outage;
    // The one that began the record sends it. If that one is gone, the lowest id does.
    const peers = reports.filter((one) => one.outage !== undefined).map((one) => one.node.id);
    const sender = [node.id, ...peers].find((id) => id === outage.node) ?? [node.id, ...peers].toSorted()[0];
    if (!wasAnnounced || sender !== node.id) return;
    const message = this.#store.stamp(this.#lossDraft(outage, stale.remedy), outage.id);
    for (const target of targets.filter(({ id }) => !outage.delivered.includes(id)))
      this.#queue.deliverDirectly(target, message, () => {
        this.#outage &&= combine(this.#outage, { ...outage, delivered: [target.id] });
      });
  }

  #lossDraft({ lostMs }: Outage, remedy: string): Draft {
    const { name } = this.#host.node;
    const lines = [
      `${name} has reached no quorum since ${formatTime(lostMs)}${this.#hadQuorum ? "" : " or earlier"}.`,
      `Either the cluster can change and repair nothing now, or ${name} is cut off from the others.`,
      remedy,
    ];
    return {
      event: "quorum",
      severity: "critical",
      title: `quorum lost, as seen from ${name}`,
      lines,
      action: `On ${name}, run: revoada health`,
    };
  }

  async #reportReturn(outage: Outage, forMs: number): Promise<void> {
    const { node, clock } = this.#host;
    const recent = this.#returnsMs.filter((atMs) => Math.abs(outage.lostMs - atMs) < flapping.withinMs);
    if (recent.length >= flapping.returns && forMs < flapping.upMs) return;
    const nowMs = Math.round(clock.wallMs());
    const draft: Draft = {
      event: "quorum",
      severity: "ok",
      title: "the quorum is back",
      lines: [`${node.name} reached no quorum from ${formatTime(outage.lostMs)} to ${formatTime(nowMs - forMs)}.`],
      action: "For what happened, run: revoada incidents",
    };
    // The replica may be far behind.
    await this.#store.read("linearizable");
    if (outage.delivered.length > 0 || !(await this.#wasEvicted(outage)))
      await this.#store.update((journal) => {
        const isReported = (unlessFromFuture(journal.quorumBackMs, nowMs) ?? 0) > outage.lostMs;
        return isReported ? journal : { ...journal, quorumBackMs: nowMs, drafts: [draft] };
      });
    this.#outage = undefined;
    this.#returnsMs = [...this.#returnsMs, nowMs].slice(-flapping.returns);
  }

  /** True if the others ran on, and have reported this node's loss. */
  async #wasEvicted({ lostMs }: Outage): Promise<boolean> {
    const { node, service } = this.#host;
    const incidents = (await service(overviewKey)?.incidents()) ?? [];
    return incidents.some(
      (one) => one.kind === "node" && one.nodes[0]?.id === node.id && startOf(one) > lostMs - bootMs,
    );
  }

  async #save(): Promise<void> {
    const outage = this.#outage;
    if (JSON.stringify(outage) === this.#saved) return;
    await this.#file.write(outage);
    this.#saved = JSON.stringify(outage);
  }
}

/** The later of two outages or, if they are the same, all that is known of it. The result does not depend on their order. */
function combine(one: Outage, other: Outage): Outage {
  if (one.term !== other.term) return one.term > other.term ? one : other;
  const first = (one.lostMs === other.lostMs ? one.id < other.id : one.lostMs < other.lostMs) ? one : other;
  return { ...first, delivered: [...new Set([...one.delivered, ...other.delivered])].toSorted() };
}
