/** Decides which losses of nodes, and which of their ends, are due to be reported. */
import type { App, Incident, IncidentProgram, IncidentVolume } from "@revoada/fabric";
import { describeIncident } from "@revoada/fabric/formation";
import type { AppsOfLosses } from "./apps.ts";
import { Durations } from "./durations.ts";
import { type AppsView, awaitsApp, impactOf, type LossImpact } from "./loss-impact.ts";
import { keyOf, lossesOf, lostWritesDraft } from "./lost-writes.ts";
import { type Draft, isSentWhole } from "./message.ts";
import { formatTime } from "./text.ts";

/** How long a node that announced its stop is expected back. */
export const rebootMs: number = 3 * 60_000;
/** A shutdown stops the apps before the node is lost, and their message is due within three minutes of that. */
const stoppedAppMs = 170_000;
/** Most repairs end sooner, and one message then tells the whole story. */
const repairMs = 30_000;
const settleMs = 1_500;
/** For how long the first message waits for the apps: those that are down may still recover, and the others may not have been asked yet. */
const appsMs = { recovered: 0, down: 45_000, open: 65_000 };
/** For how long the message about a repair or a return waits for the apps to start. */
const restartMs = 90_000;
/** For how long lost writes wait for a message about their node. */
const lostWritesWaitMs = 70_000;
const flapping = { losses: 3, withinMs: 3_600_000, downMs: 5 * 60_000, upMs: 30 * 60_000 };

/** An incident is reported again only for a later phase. */
const phases = ["flapping", "repairing", "needs-you", "repaired", "back", "removed"] as const;
type Phase = (typeof phases)[number];

/** The last report about a node. */
export interface ReportedLoss {
  readonly node: string;
  readonly id: string;
  readonly phase: Phase;
}

/** What the journal holds about incidents. */
interface Reported {
  readonly sinceMs: number;
  readonly losses: readonly ReportedLoss[];
  readonly failovers?: readonly string[] | undefined;
}

interface Loss extends ReportedLoss {
  readonly incident: Incident;
  /** The incident that the messages describe: this one, or an earlier one of the node that is still under repair. */
  readonly told: Incident;
  readonly isFlapping: boolean;
}

/** The next report about a node, which may have to wait. */
interface NextPhase {
  readonly phase: Phase;
  readonly hasLasted: boolean;
  /** True if it waits for a flapping to end, which its apps must not wait for. */
  readonly isDamped: boolean;
}

export interface IncidentView {
  /** The newest first. */
  readonly incidents: readonly Incident[];
  /** By the names of all members. */
  readonly isUp: ReadonlyMap<string, boolean>;
}

export function startOf({ lostMs, noticedMs, blocks }: Incident): number {
  return lostMs ?? noticedMs ?? blocks[0]?.timeMs ?? 0;
}

const isEnd = (phase: Phase): boolean => phase === "back" || phase === "removed";

/** The key of a node's present absence. One that stops again has the time of a whole reboot, although its last incident is still the latest. */
const stayOf = (id: string, phase: Phase): string => (isEnd(phase) ? id : `${id} away`);

function isPlanned({ cause, programs, volumes }: Incident): boolean {
  return cause === "stopped" && volumes === undefined && !programs.some(({ lostWritesMs = 0 }) => lostWritesMs > 0);
}

function phaseOf({ state, needs }: Incident, isUp: boolean | undefined): Phase {
  if (state === "repairing") return needs === undefined ? "repairing" : "needs-you";
  if (isUp === undefined) return "removed";
  return isUp ? "back" : "repaired";
}

/** An incident stays open until its apps answer, but those have messages of their own, and may be muted. */
function withoutWaitForApps(incident: Incident): Incident {
  const waiting = incident.programs.filter(({ state }) => state === "waiting");
  const isRepaired = incident.awaits === undefined && waiting.length > 0 && waiting.every(awaitsApp);
  return isRepaired ? { ...incident, state: "over", needs: undefined } : incident;
}

function latestLosses({ incidents, isUp }: IncidentView): readonly Loss[] {
  const ofNodes = incidents.filter(({ kind }) => kind === "node").map(withoutWaitForApps);
  return [...Map.groupBy(ofNodes, ({ nodes }) => nodes[0]?.name)].flatMap(([node, all]) => {
    const [incident] = all;
    if (node === undefined || incident === undefined) return [];
    const recent = all.filter(
      (one) => !isPlanned(one) && Math.abs(startOf(incident) - startOf(one)) < flapping.withinMs,
    );
    const isFlapping = !isPlanned(incident) && recent.length >= flapping.losses;
    // Pods that had not recovered from the node's previous loss stay with that incident.
    const open = isUp.get(node) === false ? all.filter(({ state }) => state === "repairing") : [];
    const told = open.find(({ needs }) => needs !== undefined) ?? open[0] ?? incident;
    return { node, id: incident.id, phase: phaseOf(told, isUp.get(node)), incident, told, isFlapping };
  });
}

function headOf(node: string, phase: Phase, isFirst: boolean): Pick<Draft, "severity" | "title"> {
  if (phase === "flapping") return { severity: "critical", title: `${node} keeps failing` };
  if (phase === "needs-you") return { severity: "critical", title: `${node} is lost, and the cluster needs you` };
  if (phase === "repairing") return { severity: "warning", title: `${node} is lost, and the repair is under way` };
  if (phase === "repaired") return { severity: "warning", title: `${node} is lost, and the cluster has recovered` };
  const end = phase === "back" ? "is back" : "was removed";
  return isFirst
    ? { severity: "warning", title: `${node} was lost, and ${end}` }
    : { severity: "ok", title: `${node} ${end}` };
}

/** The apps come first. The cluster has not recovered while one of them is down. */
function headWithApps(
  node: string,
  phase: Phase,
  isFirst: boolean,
  impact: LossImpact,
): Pick<Draft, "severity" | "title"> {
  const { severity, title } = headOf(node, phase, isFirst);
  const isDown = impact.statuses.some(({ fault }) => fault?.state === "down");
  const ofNode = phase === "repaired" && (impact.hasFault || impact.isUnknown) ? `${node} is lost` : title;
  const least = impact.hasFault && severity === "ok" ? "warning" : severity;
  return {
    severity: isDown ? "critical" : least,
    title: impact.headline === undefined ? ofNode : `${impact.headline}; ${ofNode}`,
  };
}

function programsOf({ incident, told }: Loss): readonly IncidentProgram[] {
  return told === incident ? told.programs : [...told.programs, ...incident.programs];
}

function volumesOf({ incident, told }: Loss): readonly IncidentVolume[] {
  return [...new Set([told, incident])].flatMap(({ volumes = [] }) => volumes);
}

/** The summary has none of the reasons why pods wait, which may quote their output. */
function draftOf(
  { node, told }: Loss,
  phase: Phase,
  isFirst: boolean,
  impact: LossImpact | undefined,
  lostWrites: string,
): Draft {
  const { summary } = describeIncident({ ...told, programs: impact?.strays ?? told.programs, volumes: [] }, formatTime);
  const lines = [...(impact?.lines ?? []), ...(lostWrites === "" ? [] : [lostWrites]), summary, ...(told.needs ?? [])];
  if (phase === "flapping") lines.push("The next message about it comes when it stays up or down.");
  const head = impact === undefined ? headOf(node, phase, isFirst) : headWithApps(node, phase, isFirst, impact);
  return { event: "incident", ...head, lines, action: `For the steps, run: revoada incidents ${told.id}` };
}

function impactOfLoss(loss: Loss, isFirst: boolean, view: AppsView): LossImpact {
  const { node, phase, incident } = loss;
  const programs = programsOf(loss);
  return impactOf({ node, lostMs: startOf(incident), programs, isClosing: !isFirst && isEnd(phase) }, view);
}

export interface DueLosses extends AppsOfLosses {
  readonly reported: readonly ReportedLoss[];
  readonly failovers: readonly string[];
  readonly drafts: readonly Draft[];
}

/** What a round has decided about the nodes. */
interface Round {
  readonly drafts: readonly Draft[];
  /** The volumes that those drafts name, each with its line. */
  readonly named: ReadonlyMap<IncidentVolume, string>;
  /** Those that a message will name which waits only a short while. */
  readonly awaited: ReadonlySet<IncidentVolume>;
}

export class IncidentTracker {
  readonly #durations = new Durations();
  #losses: readonly Loss[] = [];
  #incidents: readonly Incident[] = [];

  observe(view: IncidentView, monotonicMs: number): void {
    this.#losses = latestLosses(view);
    this.#incidents = view.incidents;
    const failovers = view.incidents.flatMap(({ volumes = [] }) => volumes.map(keyOf));
    const keys = this.#losses.flatMap(({ id, phase }) => [id, `${id} ${phase}`, stayOf(id, phase)]);
    this.#durations.observe([...keys, ...failovers], monotonicMs);
  }

  /** Incidents that began before `sinceMs` are reported only if they are not over. `apps` is absent on a node without their service. */
  due(journal: Reported, apps: AppsView | undefined): DueLosses {
    const { losses: before, sinceMs } = journal;
    const volumes = { named: new Map<IncidentVolume, string>(), awaited: new Set<IncidentVolume>() };
    const drafts: Draft[] = [];
    const named = new Map<string, string>();
    const held = new Set<string>();
    const reported = this.#losses.flatMap((loss) => {
      const last = before.find(({ node }) => node === loss.node);
      const isFirst = last === undefined || isEnd(last.phase);
      // A restored incident is as it was in the snapshot, until the recorder has caught up.
      const mayBeOver = loss.incident.state === "over" || this.#durations.of(`${loss.id} ${loss.phase}`) < repairMs;
      const isOld = mayBeOver && startOf(loss.incident) < sinceMs;
      const wasRestart = isPlanned(loss.incident) && isEnd(loss.phase);
      const next = isFirst && (isOld || wasRestart) ? undefined : this.#nextPhase(loss, last);
      if (next === undefined) return last ?? [];
      const impact = apps && impactOfLoss(loss, isFirst, apps);
      const isDue = impact ? this.#isDueWithApps(loss, next, last?.id === loss.id, impact, apps.nowMs) : next.hasLasted;
      for (const { app } of impact?.statuses ?? []) {
        if (isDue) named.set(app.id, loss.node);
        else if (!next.isDamped) held.add(app.id);
      }
      const lost = lossesOf(apps?.apps ?? [], volumesOf(loss), programsOf(loss)).join(", ");
      for (const volume of volumesOf(loss)) {
        if (isDue) volumes.named.set(volume, lost);
        else if (!next.isDamped) volumes.awaited.add(volume);
      }
      if (!isDue) return last ?? [];
      drafts.push(draftOf(loss, next.phase, isFirst, impact, lost));
      return { node: loss.node, id: loss.id, phase: next.phase };
    });
    const withLostWrites = this.#withLostWrites(journal, { ...volumes, drafts }, apps?.apps ?? []);
    return {
      reported: reported.toSorted((one, other) => (one.node < other.node ? -1 : 1)),
      named,
      held,
      ...withLostWrites,
    };
  }

  /** A message of its own comes alone in its round: merged with others, its lines might be cut off. */
  #withLostWrites(
    { sinceMs, failovers = [] }: Reported,
    { drafts, named, awaited }: Round,
    apps: readonly App[],
  ): Pick<DueLosses, "failovers" | "drafts"> {
    const all = this.#incidents.flatMap(({ volumes = [] }) => volumes);
    const isInDrafts = (volume: IncidentVolume): boolean => {
      const line = named.get(volume);
      return line !== undefined && isSentWhole(line, drafts);
    };
    const told = all.filter((volume) => failovers.includes(keyOf(volume)) || isInDrafts(volume));
    const isDue = (volume: IncidentVolume): boolean =>
      !told.includes(volume) &&
      volume.failedOverMs >= sinceMs &&
      this.#durations.of(keyOf(volume)) >= (awaited.has(volume) ? lostWritesWaitMs : settleMs);
    const incident = drafts.length > 0 ? undefined : this.#incidents.findLast(({ volumes }) => volumes?.some(isDue));
    if (incident === undefined) return { failovers: told.map(keyOf).toSorted(), drafts };
    const due = (incident.volumes ?? []).filter(isDue);
    return { failovers: [...told, ...due].map(keyOf).toSorted(), drafts: [lostWritesDraft(incident, due, apps)] };
  }

  #nextPhase({ id, phase, incident, isFlapping }: Loss, last: ReportedLoss | undefined): NextPhase | undefined {
    const after = (waitMs: number, isDamped = false): NextPhase => ({
      phase,
      hasLasted: this.#durations.of(`${id} ${phase}`) >= waitMs,
      isDamped,
    });
    if (last?.phase === "flapping") return after(phase === "back" ? flapping.upMs : flapping.downMs, true);
    if (last?.id === id) {
      if (isEnd(last.phase) || phases.indexOf(phase) <= phases.indexOf(last.phase)) return undefined;
      // For visitors, nothing has changed yet.
      if (phase === "repaired" && incident.programs.some(awaitsApp)) return undefined;
      return isFlapping && phase === "back" ? after(flapping.upMs, true) : after(settleMs);
    }
    if (isFlapping) return { phase: "flapping", hasLasted: true, isDamped: false };
    if (isPlanned(incident) && this.#durations.of(stayOf(id, phase)) < rebootMs) return after(Infinity);
    return after(phase === "repairing" ? repairMs : settleMs);
  }

  /** Waits a while for the apps, so that one message tells what became of them. */
  #isDueWithApps(
    { id, incident }: Loss,
    next: NextPhase,
    isFollowUp: boolean,
    impact: LossImpact,
    nowMs: number,
  ): boolean {
    const { phase, hasLasted, isDamped } = next;
    if (isDamped) return hasLasted;
    const hasDueApp = impact.statuses.some(({ due }) => due !== undefined);
    if (isFollowUp) {
      const hasWaited = phase === "needs-you" || this.#durations.of(`${id} ${phase}`) >= restartMs;
      return hasDueApp || (hasLasted && (impact.verdict === "recovered" || hasWaited));
    }
    // By the incident's own time too, so that a new leader does not wait again.
    const ageMs = Math.max(this.#durations.of(id), nowMs - startOf(incident));
    const overdueMs = ageMs - (isPlanned(incident) ? rebootMs : 0);
    const hasOverdueApp = impact.statuses.some(
      ({ due }) => due?.state === "down" && nowMs - due.sinceMs >= stoppedAppMs,
    );
    return hasOverdueApp || (hasDueApp && overdueMs >= 0) || (hasLasted && overdueMs >= appsMs[impact.verdict]);
  }
}
