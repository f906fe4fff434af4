import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { isFabricError, type NodeId, type RiskReport, type ServiceProblem } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { type FormationReport, type HealthReport, version } from "@revoada/host/internal/client";
import { formatAge, formatSpan, ignore } from "@revoada/utils";
import type { NodeClient } from "../../client.ts";
import { appFacts, type AppsSummary, summarizeApps } from "../app-report.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { type Cell, counted, type Paint, painter, renderError, renderFacts, renderTable } from "../output.ts";
import { askRisks, riskFacts } from "../risk-report.ts";
import { archivedText } from "./chain.ts";
import { clientFlags, onNode, outputOf, pause, show } from "./common.ts";

const watchEveryMs = 1000;
/** How long to wait for a new prediction or check right after a change. Scripts and `--watch` ask again soon. */
const outlookWaitMs = { once: 1500, polling: 200 };

type WithOutlook<Report> = Report & {
  readonly nextLoss?: RiskReport | undefined;
  readonly apps?: AppsSummary | undefined;
};

/** Reads the report after the risks and the apps, so that it is not older by the wait. */
async function withOutlook<Report>(
  invocation: Invocation,
  node: NodeClient,
  read: () => Promise<Report>,
): Promise<WithOutlook<Report>> {
  const isPolling = outputOf(invocation) !== undefined || invocation.has("watch");
  const waitMs = isPolling ? outlookWaitMs.polling : outlookWaitMs.once;
  const { signal } = invocation.io;
  const [nextLoss, apps] = await Promise.all([askRisks(node, { waitMs }, signal), summarizeApps(node, waitMs, signal)]);
  return { ...(await read()), nextLoss, apps };
}

const conditionStyles: Readonly<Record<HealthReport["condition"], "green" | "yellow" | "red">> = {
  healthy: "green",
  forming: "yellow",
  degraded: "yellow",
  "no-quorum": "red",
};

/** The quorum state, and how long a quorum has been missing. */
function quorumOf({ quorum, quorumSinceMs }: { readonly quorum: boolean; readonly quorumSinceMs: number }): string {
  return quorum ? "quorum yes" : `quorum no, for ${formatSpan(quorumSinceMs)}`;
}

function resourcesOf({ resources, uncounted }: Pick<NodeStatus, "resources" | "uncounted">): string {
  return uncounted === undefined ? String(resources) : `not counted on a node with ${uncounted}`;
}

/** `degraded, read-write: 1 of 3 voters is down and not replaced`. */
function conditionText({ condition, mode, reason }: Pick<NodeStatus, "condition" | "mode" | "reason">): string {
  if (condition === "no-quorum") return "no quorum, writes fail";
  return `${condition}, ${mode}${reason === undefined ? "" : `: ${reason}`}`;
}

/** The condition is that of the formation, which must not read "healthy" above a problem that fails health. */
function conditionCell(report: Pick<NodeStatus, "condition" | "mode" | "reason" | "problems">): Cell {
  if (report.condition === "healthy" && report.problems?.some(({ failsHealth }) => failsHealth))
    return { text: `needs attention, ${report.mode}`, style: "red" };
  return { text: conditionText(report), style: conditionStyles[report.condition] };
}

function problemFacts(problems: readonly ServiceProblem[] = []): readonly (readonly [string, Cell])[] {
  return problems.map(({ subject, message, failsHealth }) => [
    subject,
    { text: message, style: failsHealth ? "red" : "yellow" },
  ]);
}

/** A switch in progress, and why this node cannot follow it. Usually empty. */
function declarationFacts(status: NodeStatus): readonly (readonly [string, Cell])[] {
  const { switching, unadopted, refusal } = status;
  const facts: (readonly [string, Cell])[] = [];
  if (switching !== undefined) {
    const lacks = switching.missing === undefined ? "" : `: ${switching.missing}`;
    facts.push(["switching", { text: `from ${switching.from} to ${switching.to}${lacks}`, style: "yellow" }]);
  }
  if (refusal !== undefined) facts.push(["not followed", { text: refusal, style: "red" }]);
  if (unadopted.length > 0) facts.push(["next start", { text: `takes up ${unadopted.join(", ")}`, style: "yellow" }]);
  return facts;
}

function slowDiskFacts(self: NodeId, slowDisks: NodeStatus["slowDisks"] = []): readonly (readonly [string, Cell])[] {
  return slowDisks.map(({ node, syncMs }) => {
    const text = `${node === self ? "this node" : shortId(node)}: a sync of the log takes ${syncMs} ms or more`;
    return ["slow disk", { text, style: "yellow" }];
  });
}

/** The nodes that may change everything, although they joined with a worker or observer token. */
function fullRightsFacts({ members }: NodeStatus): readonly (readonly [string, Cell])[] {
  const byReason = Map.groupBy(members, ({ fullRights }) => fullRights);
  return [...byReason].flatMap(([reason, nodes]) => {
    if (reason === undefined) return [];
    const names = nodes.map(({ id, name }) => name ?? shortId(id)).join(", ");
    const text = `${names}: not restricted, as under an earlier release; see revoada node restrict --help`;
    return [["full rights", reason === "token" ? `${names}: by the join token` : { text, style: "yellow" }] as const];
  });
}

function auditFacts({ audit }: NodeStatus): readonly (readonly [string, Cell])[] {
  const { error, lost = 0 } = audit ?? {};
  const problems = [...(error === undefined ? [] : [error]), ...(lost === 0 ? [] : [`calls not recorded: ${lost}`])];
  return problems.length === 0 ? [] : [["audit", { text: problems.join("; "), style: "red" }]];
}

function backupFacts({ backup }: NodeStatus): readonly (readonly [string, Cell])[] {
  if (backup === undefined) return [];
  const { success, problem, running } = backup;
  const last = success ? `${success.id}, ${formatAge(success.startedMs, Date.now())} old` : "none yet";
  const text = [last, running && `a ${running} is running`, problem].filter(Boolean).join("; ");
  return [["backup", problem === undefined ? text : { text, style: "red" }]];
}

/** Pending operator approvals. */
function operatorFacts({ chain, waitingShifts = 0 }: NodeStatus): readonly (readonly [string, Cell])[] {
  const { operatorSignedHeight: signed, sealedHeight } = chain;
  if (signed === undefined) return [];
  const blocks = sealedHeight - signed;
  const awaiting = blocks === 0 ? [] : [`${counted(blocks, "block")} above that not yet`];
  const waiting =
    waitingShifts === 0
      ? []
      : [`${counted(waitingShifts, "change")} ${waitingShifts === 1 ? "waits" : "wait"} for an operator`];
  const text = [`signed up to ${signed}`, ...awaiting, ...waiting].join(", ");
  const isDone = blocks === 0 && waitingShifts === 0;
  return [["operator", isDone ? text : { text: `${text}: see revoada chain pending`, style: "yellow" }]];
}

/** The duties that this node runs, with fencing tokens for singletons. */
function dutiesOf({ duties }: NodeStatus): string {
  const own = duties.filter(({ state }) => state === "running" || state === "failed");
  const names = own.map(({ duty, kind, state, token }) =>
    state === "failed"
      ? `${duty} (failed)`
      : kind === "singleton" && token !== undefined
        ? `${duty} (token ${token.term}/${token.index})`
        : duty,
  );
  return names.join(", ") || "none";
}

function leaderOf({ leader, leaderTerm, term }: NodeStatus["consensus"]): string {
  if (leader === undefined) return "none known";
  return leaderTerm === term ? shortId(leader) : `${shortId(leader)} in term ${leaderTerm} by gossip`;
}

function faceText({ package: name, api, endpoints, state, error }: NodeStatus["faces"][number]): Cell {
  if (state === "serving") return `${api ?? name} at ${endpoints.join(", ")}`;
  return { text: `${api ?? name} ${state}${error === undefined ? "" : `: ${error}`}`, style: "yellow" };
}

function restartText({ task, count, error }: NonNullable<NodeStatus["restarts"]>[number]): Cell {
  return { text: `${task} ${count === 1 ? "once" : `${count} times`}: ${error}`, style: "yellow" };
}

function runtimesText(runtimes: NodeStatus["runtimes"]): Cell {
  if (runtimes.length === 0) return { text: "none (--processes on lets pods run commands of this node)", style: "dim" };
  const texts = runtimes.map(({ name, detail, state, error }) =>
    [name, detail && ` (${detail})`, state === "running" ? "" : ` ${state}`, error && `: ${error}`].join(""),
  );
  const text = texts.join(", ");
  const isHealthy = runtimes.every(({ state, error }) => state === "running" && error === undefined);
  return isHealthy ? text : { text, style: "yellow" };
}

function policiesText({ mode, policies, isolatedPods, problems }: NonNullable<NodeStatus["networkPolicies"]>): Cell {
  const counts = policies ? ` (${policies} stored, pods isolated here: ${isolatedPods})` : "";
  const state = {
    enforced: `NetworkPolicies are enforced${counts}`,
    paused: "NetworkPolicies are not enforced until you run revoada network-policy enforce",
    unknown: "waiting for the cluster; earlier rules stay in force",
  }[mode];
  const more = problems.length > 2 ? [`${problems.length - 2} more with -o json`] : [];
  const text = [state, ...problems.slice(0, 2), ...more].join("; ");
  return mode === "enforced" && problems.length === 0 ? text : { text, style: "yellow" };
}

/** What is left of an upgrade, on this machine and in the cluster. */
function releaseFacts({ version: running, upgrade }: NodeStatus): readonly (readonly [string, Cell])[] {
  const facts: (readonly [string, Cell])[] = [];
  if (running !== version) {
    const text = `${version}, but the daemon runs ${running}: see revoada service upgrade --help`;
    facts.push(["installed", { text, style: "yellow" }]);
  }
  if (upgrade !== undefined) facts.push(["releases", { text: upgrade.summary, style: "yellow" }]);
  return facts;
}

/** Renders `revoada status`. */
export function renderStatus(status: WithOutlook<NodeStatus>, paint: Paint): string {
  const { consensus, chain } = status;
  const leader = leaderOf(consensus);
  const isVoteOnly = status.members.some(({ id, voteOnly }) => id === status.id && voteOnly === true);
  const seat = [isVoteOnly ? "vote-only" : (status.role ?? []), status.state, status.replica].flat().join(", ");
  const facts = renderFacts(
    [
      ["node", `${shortId(status.id)} (${seat})`],
      ["cluster", `${shortId(status.cluster)} ${status.declaration}`],
      ["condition", conditionCell(status)],
      ...problemFacts(status.problems?.filter(({ message }) => message !== status.backup?.problem)),
      ...(status.awaits === undefined ? [] : [["waiting", { text: status.awaits, style: "yellow" }] as const]),
      ...appFacts(status.apps),
      ...riskFacts(status.nextLoss),
      ...releaseFacts(status),
      ...declarationFacts(status),
      ...fullRightsFacts(status),
      ...slowDiskFacts(status.id, status.slowDisks),
      ["consensus", `${consensus.role} in term ${consensus.term}, leader ${leader}, ${quorumOf(consensus)}`],
      ...(consensus.withheld === undefined
        ? []
        : [["not voting", { text: consensus.withheld, style: "red" }] as const]),
      ["log", `committed ${consensus.commitIndex}, applied ${consensus.appliedIndex}, last ${consensus.lastIndex}`],
      [
        "chain",
        `height ${chain.height}, sealed ${chain.sealedHeight}, head ${shortId(chain.head)}${archivedText(chain.firstKeptHeight - 1)}`,
      ],
      ["duties", dutiesOf(status)],
      ...operatorFacts(status),
      ["resources", resourcesOf(status)],
      ...status.faces.map((face) => ["face", faceText(face)] as const),
      ...(status.restarts ?? []).map((restart) => ["restarted", restartText(restart)] as const),
      ["runtimes", isVoteOnly ? "none: this node only votes" : runtimesText(status.runtimes)],
      ...backupFacts(status),
      ...auditFacts(status),
      ...(status.networkPolicies === undefined || isVoteOnly
        ? []
        : [["policies", policiesText(status.networkPolicies)] as const]),
      ...(status.services ?? []).map(({ name, summary }) => [name, summary] as const),
      ["listens", status.listen.join(", ")],
      ["admin", status.admin],
      ["up", `${formatSpan(status.uptimeMs)}, version ${status.version}, zone ${status.zone}`],
    ],
    paint,
  );
  const rows = status.members.map((member): readonly Cell[] => [
    member.id === status.id ? "*" : "",
    shortId(member.id),
    member.status === "alive"
      ? { text: "alive", style: "green" }
      : { text: member.restarting ? "restarting" : member.status, style: "red" },
    member.state,
    member.voteOnly === true ? "vote-only" : (member.role ?? "-"),
    member.leader ? { text: `${member.replica}, leads`, style: "bold" } : member.replica,
    member.zone,
    member.name ?? "-",
    member.version ?? "-",
    member.addresses.join(", "),
  ]);
  return `${facts}\n${renderTable(["", "NODE", "GOSSIP", "STATE", "ROLE", "REPLICA", "ZONE", "NAME", "VERSION", "ADDRESSES"], rows, paint)}`;
}

/** A node's flags and role limits. */
function notesOf({ flags, limitedTo, succeeds }: FormationReport["nodes"][number]): string {
  const limit = limitedTo === undefined ? [] : [`${limitedTo} only`];
  const next = succeeds === undefined ? [] : [`next key of ${shortId(succeeds)}`];
  return [...flags, ...limit, ...next].join(", ") || "-";
}

/** Renders `revoada formation`. */
function renderFormation(report: FormationReport, paint: Paint): string {
  const rows = report.nodes.map((node): readonly Cell[] => [
    shortId(node.id),
    node.state,
    node.role ?? "-",
    node.replica,
    node.zone,
    node.version,
    notesOf(node),
    node.lastShiftMs === 0 ? "-" : new Date(node.lastShiftMs).toISOString(),
  ]);
  const table = renderTable(
    ["NODE", "STATE", "ROLE", "REPLICA", "ZONE", "JOINED WITH", "FLAGS", "LAST SHIFT"],
    rows,
    paint,
  );
  const removed =
    report.tombstones.length === 0 ? "" : `removed permanently: ${report.tombstones.map(shortId).join(", ")}\n`;
  return `${paint("dim", `generation ${report.generation}`)}\n${table}${removed}`;
}

/** Renders `revoada health`. */
function renderHealth(report: WithOutlook<HealthReport>, paint: Paint): string {
  const count = (counts: Readonly<Record<string, number>>): string =>
    Object.entries(counts)
      .filter(([, number]) => number > 0)
      .map(([name, number]) => `${number} ${name}`)
      .join(", ") || "none";
  return renderFacts(
    [
      ["condition", conditionCell(report)],
      ...problemFacts(report.problems),
      ...(report.awaits === undefined ? [] : [["waiting", { text: report.awaits, style: "yellow" }] as const]),
      ...appFacts(report.apps),
      ...riskFacts(report.nextLoss),
      [
        "invariants",
        report.broken === undefined
          ? "all hold"
          : { text: `${report.broken.name}: ${report.broken.message}`, style: "red" },
      ],
      ...(report.certificates ?? []).map((text) => ["certificate", { text, style: "red" }] as const),
      ...slowDiskFacts(report.node, report.slowDisks),
      ["face", `${report.face.name} (${report.face.protocol}), ${report.face.running ? "running" : "stopped"}`],
      ["members", count(report.members)],
      ["nodes", count(report.states)],
      [
        "consensus",
        `${report.consensus.role} in term ${report.consensus.term}, ${quorumOf(report.consensus)}, storage ${report.consensus.storage}`,
      ],
      ["resources", `${resourcesOf(report)}, ${report.subscribers} subscribers`],
      ["chain", `height ${report.chain.height}, sealed ${report.chain.sealedHeight}`],
    ],
    paint,
  );
}

/**
 * Redraws the screen in place, which avoids the flicker of clearing it. Lines are truncated, because wrapping would
 * scroll the top out of view.
 */
export function renderFrame(text: string, rows: number): string {
  const lines = text.trimEnd().split("\n");
  // Leave the last row empty to avoid scrolling.
  const room = Math.max(1, rows - 1);
  const fitting =
    lines.length <= room ? lines : [...lines.slice(0, room - 1), `… ${lines.length - room + 1} more lines`];
  return `\u001B[?7l\u001B[H${fitting.map((line) => `${line}\u001B[K\n`).join("")}\u001B[J\u001B[?7h`;
}

async function watchStatus(invocation: Invocation, node: NodeClient): Promise<number> {
  const { io } = invocation;
  const isLive = io.stdout.isTerminal && outputOf(invocation) === undefined;
  while (!io.signal.aborted) {
    try {
      const status = await withOutlook(invocation, node, () => node.status());
      if (isLive)
        io.stdout.write(renderFrame(renderStatus(status, painter(io.stdout, io.environment)), io.stdout.rows));
      else if (outputOf(invocation) === "json") io.stdout.write(`${JSON.stringify(status)}\n`);
      else {
        // YAML documents need a separator.
        if (outputOf(invocation) === "yaml") io.stdout.write("---\n");
        show(invocation, status, (paint) => renderStatus(status, paint));
      }
    } catch (error) {
      // The daemon is gone; reconnect on the next refresh.
      if (io.signal.aborted) break;
      if (isFabricError(error)) io.stderr.write(renderError(error, outputOf(invocation)));
      return exitCodes.unreachable;
    }
    await pause(watchEveryMs, io.signal).catch(ignore("an abort ends the loop"));
  }
  return exitCodes.ok;
}

/** `revoada status`. */
export const statusCommand: CommandSpec = {
  path: ["status"],
  summary: "show the status of the node and its cluster",
  flags: [...clientFlags, { name: "watch", short: "w", summary: "refresh every second" }],
  examples: [
    { command: "revoada status", meaning: "once, for people" },
    { command: "revoada status -o json", meaning: "as JSON, with addresses and full ids" },
    { command: "revoada status --watch", meaning: "until Ctrl-C" },
  ],
  run: onNode(async (invocation, node) => {
    if (invocation.has("watch")) return watchStatus(invocation, node);
    const status = await withOutlook(invocation, node, () => node.status());
    show(invocation, status, (paint) => renderStatus(status, paint));
    return exitCodes.ok;
  }),
};

/** `revoada formation`. */
export const formationCommand: CommandSpec = {
  path: ["formation"],
  summary: "show the committed formation",
  flags: clientFlags,
  examples: [{ command: "revoada formation", meaning: "every node's state, role and replica" }],
  run: onNode(async (invocation, node) => {
    const report = await node.formation();
    show(invocation, report, (paint) => renderFormation(report, paint));
  }),
};

/** `revoada health`. */
export const healthCommand: CommandSpec = {
  path: ["health"],
  summary: "check the cluster's health; exits with 1 if unhealthy, 5 without a quorum",
  flags: clientFlags,
  examples: [{ command: "revoada health && deploy", meaning: "continue only if healthy" }],
  run: onNode(async (invocation, node) => {
    const report = await withOutlook(invocation, node, () => node.health());
    show(invocation, report, (paint) => renderHealth(report, paint));
    if (report.ok) return exitCodes.ok;
    return report.condition === "no-quorum" ? exitCodes.noQuorum : exitCodes.failed;
  }),
};
