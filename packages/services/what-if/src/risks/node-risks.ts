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
import { messageOf, waitAtMost } from "@revoada/utils";
import { AcceptanceStore } from "./acceptances.ts";
import { outgrownWarning } from "./growth.ts";
import { nodesVersion } from "./nodes-version.ts";
import { type Answer, maxWaitMs, type Request, risksProtocol } from "./protocol.ts";
import { type Assessment, assessOnlyMachine, reportOf, unknownReport } from "./report.ts";
import { StandingAnswer, type StateCopy } from "./standing-answer.ts";

/** What the way to the leader and back may add to a wait. */
const marginMs = 300;

/** One node's access to the risks. The leader assesses them, and the others ask it. */
export class NodeRisks {
  readonly #host: ServiceHost;
  readonly #acceptances: AcceptanceStore;
  readonly #standing: StandingAnswer;
  #isAssessingLeave = false;

  constructor(host: ServiceHost) {
    const { cluster, clock, logger, signal } = host;
    this.#host = host;
    this.#acceptances = new AcceptanceStore(cluster.catalog());
    this.#standing = new StandingAnswer({
      clock,
      logger,
      signal,
      version: () => this.#version(),
      copyState: () => this.#copyState(),
    });
  }

  /** Never rejects. */
  async report(request: Request): Promise<RiskReport> {
    try {
      return (await this.#ask(request)).report;
    } catch (error) {
      const { logger, signal } = this.#host;
      if (!isFabricError(error) && !signal.aborted) logger.warn("cannot assess the risks", { error });
      return unknownReport(messageOf(error));
    }
  }

  async list(signal: AbortSignal): Promise<RiskReport & { readonly acceptedIds: readonly string[] }> {
    this.#requireFullRights("list risks");
    const accepted = await this.#acceptances.read({ signal });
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
    await this.#acceptances.add(covered, signal);
    return { ...risk, isAccepted: true };
  }

  async unaccept(id: string, signal: AbortSignal): Promise<Pick<Risk, "id">> {
    this.#requireFullRights("accept risks");
    if (await this.#acceptances.remove(id, signal)) return { id };
    throw new FabricError("NODE_UNKNOWN_ID", `there is no accepted risk ${JSON.stringify(id)}: see revoada risk list`);
  }

  /** Answers this node or a peer. */
  async answer({ waitMs, afterLeave }: Request, asker: NodeId): Promise<Answer> {
    const { cluster, node, nodes, signal } = this.#host;
    if (![...nodes.formation().nodes.values()].some(({ role }) => role === "master"))
      return { report: unknownReport("the cluster has not formed") };
    if (afterLeave && nodes.formation().nodes.size === 1) return { report: unknownReport("no machine would remain") };
    // The read is linearizable, so a leader that was cut off cannot answer from its old state.
    const accepted = await this.#acceptances.read({ signal });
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

  async #ask(request: Request): Promise<Answer> {
    const { node, nodes } = this.#host;
    const leader = nodes.leader();
    if (leader === undefined) throw new FabricError("RAFT_NO_QUORUM", "there is no leader", { retryable: true });
    const answer = leader === node.id ? this.answer(request, node.id) : this.#askLeader(leader, request);
    return (await waitAtMost(request.waitMs + marginMs, answer, this.#host)) ?? this.#pending();
  }

  async #askLeader(leader: NodeId, request: Request): Promise<Answer> {
    const { transport, signal } = this.#host;
    const options = { timeoutMs: request.waitMs + 2 * marginMs, signal };
    try {
      const answer = await transport.request(leader, risksProtocol, Buffer.from(JSON.stringify(request)), options);
      return JSON.parse(Buffer.from(answer).toString()) as Answer;
    } catch (error) {
      if (!isFabricError(error, "TRANSPORT_UNSUPPORTED")) throw error;
      return { report: unknownReport("the leader is starting, or runs an earlier release") };
    }
  }

  #pending(): Answer {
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
