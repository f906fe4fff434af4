import { silentMetrics, type Metrics, type NodeId } from "@revoada/fabric";
import type { RaftCore } from "../core/raft-core.ts";

/** Gauge values that do not come from the core. */
export interface GaugeSources {
  readonly metrics: Metrics;
  readonly leaseReads: boolean;
  monotonicMs(): number;
  pendingProposals(): number;
  waitingProposals(): number;
}

/** Updates gauges when they are read, or else on every change. Ticks would not do: followers have none, and backlogs are shorter than one. */
export class ReplicaGauges {
  readonly #sources: GaugeSources;
  readonly #told = new Map<string, number>();
  readonly #measures: boolean;
  #core: RaftCore | undefined;
  readonly #unsubscribe: (() => void) | undefined;
  #leader: NodeId | undefined;
  #stoodInTerm = 0;

  constructor(sources: GaugeSources) {
    this.#sources = sources;
    this.#measures = sources.metrics !== silentMetrics;
    this.#unsubscribe = sources.metrics.beforeRead?.(() => this.#update());
  }

  /** Call after every change of the core. */
  note(core: RaftCore): void {
    if (!this.#measures) return;
    this.#core = core;
    this.#noteElections(core);
    if (this.#unsubscribe === undefined) this.#update();
  }

  stop(): void {
    this.#update();
    this.#unsubscribe?.();
  }

  #update(): void {
    const core = this.#core;
    if (core === undefined) return;
    this.#set("revoada_raft_term", core.term);
    this.#set("revoada_raft_leader", core.isLeader ? 1 : 0);
    this.#set("revoada_raft_commit_index", core.commitIndex);
    this.#set("revoada_raft_applied_index", core.appliedIndex);
    this.#set("revoada_raft_apply_lag_entries", core.commitIndex - core.appliedIndex);
    this.#set("revoada_raft_commit_lag_entries", core.lastIndex - core.commitIndex);
    this.#set("revoada_raft_durable_lag_entries", core.lastIndex - core.durableIndex);
    this.#set("revoada_raft_in_flight_bytes", core.inFlightBytes);
    this.#set("revoada_raft_uncommitted_bytes", core.uncommittedBytes);
    this.#set("revoada_raft_log_corrupt", core.storage === "corrupt" ? 1 : 0);
    this.#set("revoada_raft_log_failed", core.storage === "failed" ? 1 : 0);
    this.#set("revoada_raft_proposals_pending", this.#sources.pendingProposals());
    this.#set("revoada_raft_proposals_waiting", this.#sources.waitingProposals());
    if (this.#sources.leaseReads) this.#set("revoada_raft_lease", core.holdsLease(this.#sources.monotonicMs()) ? 1 : 0);
  }

  #noteElections(core: RaftCore): void {
    const { metrics } = this.#sources;
    const stands = core.role === "candidate" || core.role === "leader";
    if (stands && core.term > this.#stoodInTerm) {
      this.#stoodInTerm = core.term;
      metrics.count("revoada_raft_elections_total");
    }
    const { leader } = core;
    if (leader === undefined || leader === this.#leader) return;
    this.#leader = leader;
    metrics.count("revoada_raft_leader_changes_total");
  }

  #set(name: string, value: number): void {
    if (this.#told.get(name) === value) return;
    this.#told.set(name, value);
    this.#sources.metrics.gauge(name, value);
  }
}
