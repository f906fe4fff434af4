import {
  FabricError,
  isFabricError,
  type NodeId,
  type Risk,
  type RiskReport,
  type RiskWarning,
  type ServiceHost,
} from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { type RecordHost, transact } from "@revoada/service-kit";
import { ignore, messageOf, waitAtMost } from "@revoada/utils";
import type { RiskList } from "../methods.ts";
import { type RiskAnswer, risksCall } from "./calls.ts";
import { outgrownWarning } from "./growth.ts";
import { nodesVersion } from "./nodes-version.ts";
import { acceptanceRecords } from "./records.ts";
import { type Acceptances, type Assessment, assessOnlyMachine, reportOf, unknownReport } from "./report.ts";
import { maxWaitMs, type RiskRequest } from "./request.ts";
import { StandingAnswer, type StateCopy } from "./standing-answer.ts";

/** What the way to the leader and back may add to a wait. */
const marginMs = 300;
/** A slow prediction must not hold up the removal of an acceptance. */
const unacceptWaitMs = 5_000;

/** One node's access to the risks. The leader assesses them, and the others ask it. */
export class NodeRisks {
  readonly #host: ServiceHost;
  readonly #standing: StandingAnswer;
  #isAssessingLeave = false;

  constructor(host: ServiceHost) {
    const { clock, logger, signal } = host;
    this.#host = host;
    this.#standing = new StandingAnswer({
      clock,
      logger,
      signal,
      version: () => this.#version(),
      copyState: () => this.#copyState(),
    });
  }

  /** Never rejects. */
  async report(request: RiskRequest): Promise<RiskReport> {
    try {
      return (await this.#ask(request)).report;
    } catch (error) {
      const { logger, signal } = this.#host;
      if (!isFabricError(error) && !signal.aborted) logger.warn("cannot assess the risks", { error });
      return unknownReport(messageOf(error));
    }
  }

  async list(signal: AbortSignal): Promise<RiskList> {
    this.#requireFullRights("list risks");
    const accepted = await this.#acceptances(signal);
    const { report } = await this.#ask({ waitMs: maxWaitMs, afterLeave: false });
    return { ...report, acceptedIds: [...accepted.keys()] };
  }

  async accept(id: string, signal: AbortSignal): Promise<Risk | RiskWarning> {
    this.#requireFullRights("accept risks");
    const { report, reasons } = await this.#ask({ waitMs: maxWaitMs, afterLeave: false });
    const risk = [...report.risks, ...(report.warnings ?? [])].find((one) => one.id === id);
    const covered = reasons?.find((one) => one.id === id);
    if (report.state === "unknown")
      throw new FabricError("RAFT_LAGGING", `the risks are ${report.summary}`, { retryable: true });
    if (risk === undefined || covered === undefined)
      throw new FabricError("NODE_UNKNOWN_ID", `there is no risk ${JSON.stringify(id)}: see revoada risk list`);
    await acceptanceRecords.at(id).update(this.#recordHost(signal), () => ({ reasons: covered.reasons }));
    return { ...risk, isAccepted: true };
  }

  async unaccept(id: string, signal: AbortSignal): Promise<Pick<Risk, "id">> {
    this.#requireFullRights("accept risks");
    const answer = await this.#ask({ waitMs: unacceptWaitMs, afterLeave: false }).catch(
      ignore("an acceptance can be removed without a prediction"),
    );
    if (answer?.reasons?.some((one) => one.id === id && one.reasons.length === 0) === true)
      throw new FabricError(
        "FABRIC_INVALID_VALUE",
        `the risk ${JSON.stringify(id)} counts as accepted for as long as its volume has a copy and no maxLoss: see revoada risk list`,
      );
    const record = acceptanceRecords.at(id);
    const wasAccepted = await transact(this.#recordHost(signal), async (transaction) => {
      if ((await transaction.get(record)) === undefined) return false;
      transaction.set(record, undefined);
      return true;
    });
    if (wasAccepted) return { id };
    throw new FabricError("NODE_UNKNOWN_ID", `there is no accepted risk ${JSON.stringify(id)}: see revoada risk list`);
  }

  /** Answers this node or a peer. */
  async answer({ waitMs, afterLeave }: RiskRequest, asker: NodeId): Promise<RiskAnswer> {
    const { cluster, node, nodes, signal } = this.#host;
    if (![...nodes.formation().nodes.values()].some(({ role }) => role === "master"))
      return { report: unknownReport("the cluster has not formed") };
    if (afterLeave && nodes.formation().nodes.size === 1) return { report: unknownReport("no machine would remain") };
    // The read is linearizable, so a leader that was cut off cannot answer from its old state.
    const accepted = await this.#acceptances(signal);
    const assessment = await (afterLeave ? this.#assessLeave(asker) : this.#standing.get(waitMs));
    void this.#standing.follow(() => nodes.leader() === node.id);
    if (assessment === undefined) return this.#pending();
    const report = reportOf(assessment, accepted);
    // Risks name the objects of all namespaces.
    const { state, summary } = report;
    if (cluster.rights().isRestricted(asker)) return { report: { state, summary, nodes: [], risks: [] } };
    const { findings, warnings = [] } = assessment;
    return { report, reasons: [...findings, ...warnings].map(({ id, reasons }) => ({ id, reasons })) };
  }

  async #ask(request: RiskRequest): Promise<RiskAnswer> {
    const leader = this.#host.nodes.leader();
    if (leader === undefined) throw new FabricError("RAFT_NO_QUORUM", "there is no leader", { retryable: true });
    const answer = this.#askLeader(leader, request);
    return (await waitAtMost(request.waitMs + marginMs, answer, this.#host)) ?? this.#pending();
  }

  async #askLeader(leader: NodeId, request: RiskRequest): Promise<RiskAnswer> {
    try {
      return await risksCall.ask(this.#host, leader, request, { timeoutMs: request.waitMs + 2 * marginMs });
    } catch (error) {
      if (!isFabricError(error, "TRANSPORT_UNSUPPORTED")) throw error;
      return { report: unknownReport("the leader is starting") };
    }
  }

  /** Nothing here is secret, and the cluster's own catalog answers while this node's name is in doubt. */
  #recordHost(signal: AbortSignal): RecordHost {
    return { catalog: this.#host.cluster.catalog(), signal };
  }

  async #acceptances(signal: AbortSignal): Promise<Acceptances> {
    const records = await acceptanceRecords.list(this.#recordHost(signal));
    return new Map(records.entries().map(([id, { reasons }]) => [id, reasons]));
  }

  #pending(): RiskAnswer {
    const why = "it is being checked (revoada risk list waits for it)";
    const warning = outgrownWarning(this.#host);
    return { report: unknownReport(warning === undefined ? why : `${why}; ${warning}`) };
  }

  #version(): string {
    return `${this.#host.cluster.catalog().revision()},${nodesVersion(this.#host.nodes)}`;
  }

  async #copyState(): Promise<StateCopy> {
    if (this.#host.nodes.formation().nodes.size === 1)
      return (await import("./only-machine.ts")).copyOnlyMachine(this.#host);
    return (await import("./state-copy.ts")).copyState(this.#host);
  }

  /** Nothing is cached, so only one runs at a time. */
  async #assessLeave(leaving: NodeId): Promise<Assessment | undefined> {
    const [other, ...more] = this.#host.nodes.list().filter(({ id }) => id !== leaving);
    if (more.length === 0) return other && assessOnlyMachine(other.name);
    if (this.#isAssessingLeave) return undefined;
    this.#isAssessingLeave = true;
    try {
      return await (await import("./state-copy.ts")).assessLeave(this.#host, leaving);
    } finally {
      this.#isAssessingLeave = false;
    }
  }

  #requireFullRights(action: string): void {
    const { cluster, node } = this.#host;
    if (cluster.rights().isRestricted(node.id)) throw new NodeRestrictedError(action);
  }
}
