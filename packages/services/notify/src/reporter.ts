/** Looks for events and queues their messages. A node has a new one each time that it becomes the sender. */
import { appsKey, healthChecksKey, overviewKey, rebootsKey, risksKey } from "@revoada/fabric";
import { isLimited } from "@revoada/service-kit/internal";
import { unlessFromFuture } from "@revoada/utils";
import { AppTracker } from "./core/apps.ts";
import { asReported, ConditionTracker } from "./core/conditions.ts";
import {
  expiryConditions,
  expiryRules,
  riskConditions,
  riskRules,
  unsavedConditions,
  unsavedRules,
} from "./core/findings.ts";
import { IncidentTracker } from "./core/incidents.ts";
import { identityOf, type NodeProblem, ProblemTracker, withoutOutput } from "./core/problems.ts";
import { isOfReboot, isStop, stopDraft } from "./core/reboots.ts";
import { withheldProblems } from "./core/same-cause.ts";
import type { NotifyHost } from "./host.ts";
import { askNodes } from "./peers.ts";
import type { Store } from "./store.ts";

const expiryCheckMs = 3_600_000;
/** In a cluster that keeps changing, a late report is outdated by the next survey, so a short wait might never get one. */
const riskWaitMs = 60_000;
/** A node that never stops restarting must not hide new risks for ever. */
const maxRiskDelayMs = 6 * 3_600_000;

/** An absent list leaves the journal of an earlier release as it is. */
function unlessEmpty<Item>(items: readonly Item[]): readonly Item[] | undefined {
  return items.length === 0 ? undefined : items;
}

export class Reporter {
  readonly #host: NotifyHost;
  readonly #store: Store;
  readonly #incidents = new IncidentTracker();
  readonly #apps = new AppTracker();
  readonly #problems = new ProblemTracker();
  readonly #expiries = new ConditionTracker(expiryRules);
  readonly #unsaved = new ConditionTracker(unsavedRules);
  #risks = new ConditionTracker(riskRules);
  #restarts = { members: "", firstMs: -Infinity, lastMs: -Infinity };
  #expiriesDueMs = -Infinity;

  constructor(host: NotifyHost, store: Store) {
    this.#host = host;
    this.#store = store;
  }

  /** Lost nodes and apps are judged together, since one message may be about both. */
  async checkOutages(quorumBackMs: number | undefined): Promise<void> {
    const { nodes, clock, service } = this.#host;
    const report = await service(appsKey)?.report();
    const incidents = (await service(overviewKey)?.incidents()) ?? [];
    const records = nodes.formation().nodes;
    const isUp = new Map(
      nodes.list().map(({ id, name, isAlive }) => [name, isAlive && records.get(id)?.state !== "failed"]),
    );
    this.#incidents.observe({ incidents, isUp }, clock.monotonicMs());
    const nowMs = clock.wallMs();
    if (report !== undefined) this.#apps.observe(report, nowMs);
    await this.#store.update((journal) => {
      const before = journal.apps ?? [];
      const notBeforeMs = quorumBackMs ?? unlessFromFuture(journal.quorumBackMs, nowMs) ?? 0;
      const statuses = this.#apps.statuses(before, notBeforeMs);
      const view = report && { apps: report.apps, statuses, nowMs };
      const losses = this.#incidents.due(journal, view);
      const told = { ...journal, losses: losses.reported, failovers: unlessEmpty(losses.failovers) };
      if (report === undefined) return { ...told, drafts: losses.drafts };
      const apps = this.#apps.due(before, statuses, losses);
      const drafts = [...losses.drafts, ...apps.drafts];
      return { ...told, apps: unlessEmpty(apps.reported), drafts };
    });
  }

  async checkReboots(): Promise<void> {
    const stop = this.#host.service(rebootsKey)?.stopped();
    if (stop === undefined) return;
    await this.#store.update((journal) =>
      journal.stoppedRun === stop.id ? journal : { ...journal, stoppedRun: stop.id, drafts: [stopDraft(stop)] },
    );
  }

  async checkProblems(): Promise<void> {
    const members = this.#host.nodes.list();
    const reports = await askNodes(
      this.#host,
      members.filter(({ isAlive }) => isAlive),
    );
    const found = reports.flatMap(({ node, problems }) =>
      problems.map(({ subject, message }) => ({
        subject,
        message: withoutOutput(message),
        node: node.name,
        isRestricted: isLimited(this.#host, node.id),
      })),
    );
    const silent = new Set(members.map(({ name }) => name));
    for (const { node } of reports) silent.delete(node.name);
    const { clock, service } = this.#host;
    const apps = (await service(appsKey)?.report())?.apps ?? [];
    const rebooting = service(rebootsKey)?.present()?.node;
    await this.#store.update((journal) => {
      const withheld = withheldProblems(found, journal, apps, clock.wallMs());
      const known = new Set(journal.problems.flatMap((subject) => subject.problems ?? []).map(({ key }) => key));
      // One that was reported before the reboot would seem to have ended.
      const isExpected = (problem: NodeProblem): boolean =>
        rebooting !== undefined && isOfReboot(problem, rebooting) && !known.has(identityOf(problem));
      const problems = found.filter((one) => !withheld.includes(identityOf(one)) && !isStop(one) && !isExpected(one));
      const { reported, drafts } = this.#problems.due(journal.problems, problems, silent, clock.monotonicMs());
      return { ...journal, problems: reported, withheld: unlessEmpty(withheld), drafts };
    });
  }

  async checkRisks(): Promise<void> {
    const { clock, service } = this.#host;
    // While a machine is away for a reboot, the loss of each other is a risk.
    if (service(rebootsKey)?.present() !== undefined) return void (this.#risks = new ConditionTracker(riskRules));
    const report = await service(risksKey)?.report({ waitMs: riskWaitMs });
    this.#waitForRestarts();
    if (report === undefined || report.state === "unknown") return;
    const conditions = riskConditions(report.risks);
    await this.#store.update((journal) => {
      const { reported, drafts } = this.#risks.due(
        journal.risks ?? asReported(conditions),
        { conditions },
        clock.monotonicMs(),
      );
      // Unlike a risk, it is also told if it was there before the first target.
      const unsaved = this.#unsaved.due(
        journal.unsaved ?? [],
        { conditions: unsavedConditions(report.warnings ?? []) },
        clock.monotonicMs(),
      );
      return {
        ...journal,
        risks: reported,
        unsaved: unlessEmpty(unsaved.reported),
        drafts: [...drafts, ...unsaved.drafts],
      };
    });
  }

  async checkExpiries(): Promise<void> {
    const { clock, service } = this.#host;
    if (clock.monotonicMs() < this.#expiriesDueMs) return;
    const conditions = expiryConditions((await service(healthChecksKey)?.credentials()) ?? [], clock.wallMs());
    await this.#store.update((journal) => {
      const { reported, drafts } = this.#expiries.due(journal.expiries, { conditions }, clock.monotonicMs());
      return { ...journal, expiries: reported, drafts };
    });
    this.#expiriesDueMs = clock.monotonicMs() + expiryCheckMs;
  }

  /** A risk can last through a whole rolling restart, so its time counts from the last start of a node. */
  #waitForRestarts(): void {
    const { nodes, clock } = this.#host;
    const members = [...nodes.membership().members.values()]
      .map(({ id, generation }) => `${id} ${generation}`)
      .toSorted()
      .join();
    if (members === this.#restarts.members) return;
    const lastMs = clock.monotonicMs();
    const firstMs = lastMs - this.#restarts.lastMs > 2 * riskRules.lastingMs ? lastMs : this.#restarts.firstMs;
    this.#restarts = { members, firstMs, lastMs };
    if (lastMs - firstMs < maxRiskDelayMs) this.#risks = new ConditionTracker(riskRules);
  }
}
