/** How `revoada apps` shows apps. */
import type { App, AppBackup, AppsReport, AppSurvival } from "@revoada/fabric";
import { formatAge } from "@revoada/utils";
import { isFaulty } from "./app-report.ts";
import { type Cell, type Paint, renderFacts, renderTable, type Style } from "./output.ts";

type Fact = readonly [string, Cell];

const styles: Readonly<Record<App["state"], Style>> = {
  up: "green",
  running: "green",
  starting: "yellow",
  failing: "red",
  down: "red",
  stopped: "dim",
  unknown: "yellow",
};
const survivalWords: Readonly<Record<AppSurvival["state"], string>> = {
  survives: "yes",
  doubtful: "probably",
  "at-risk": "no",
  unknown: "not known",
};

const timeOf = (timeMs: number): string => new Date(timeMs).toISOString().replace(/\.\d+/, "");
const spanOf = (timeMs: number | undefined, nowMs: number): string =>
  timeMs === undefined ? "-" : formatAge(timeMs, nowMs);

function stateOf({ state, isMuted }: App): Cell {
  return { text: isMuted ? `${state}, muted` : state, style: styles[state] };
}

function backupOf(backup: AppBackup | undefined, nowMs: number): string {
  const { state = "unknown", atMs } = backup ?? {};
  const age = atMs === undefined ? "" : `${spanOf(atMs, nowMs)} ago`;
  const words = {
    saved: age,
    partial: age ? `in part, ${age}` : "in part",
    never: "never",
    "no-data": "no data",
    unknown: "not known",
  };
  return words[state];
}

function faultOf({ fault, planned }: App): string {
  const during = planned === undefined ? "" : ` (during ${planned})`;
  return fault === undefined ? "" : `${fault.link}: ${fault.message}${during}`;
}

/** The fault, or why a URL was not asked. */
function noteOf(app: App): string {
  const [why] = app.state === "running" && app.urls.length > 0 ? app.unchecked : [];
  return why === undefined ? faultOf(app) : `not checked: ${why}`;
}

export function renderApps({ unknown, apps }: AppsReport, nowMs: number, paint: Paint): string {
  const head = unknown === undefined ? "" : `${paint("yellow", `not known: ${unknown}`)}\n`;
  if (apps.length === 0) return head || "no apps\n";
  const sorted = apps.toSorted((one, other) => Number(isFaulty(other)) - Number(isFaulty(one)));
  const rows = sorted.map((app): readonly Cell[] => {
    const [first, ...others] = new Set(app.urls.map(({ url }) => url));
    return [
      app.name,
      `${first ?? "-"}${others.length === 0 ? "" : ` +${others.length}`}`,
      stateOf(app),
      spanOf(app.sinceMs, nowMs),
      backupOf(app.backup, nowMs),
      survivalWords[app.survival?.state ?? "unknown"],
      noteOf(app),
    ];
  });
  const hasFaults = apps.some((app) => noteOf(app) !== "");
  const headings = ["APP", "URL", "STATE", "SINCE", "BACKUP", "SURVIVES", hasFaults ? "BROKEN LINK" : ""];
  const notes = [
    ...(apps.some(({ state }) => state === "running") ? ["running: ready, but not asked"] : []),
    ...(apps.some(({ urls }) => urls.length > 0) ? ["public DNS and your router's forwarding are not checked"] : []),
    "for reasons and history, run: revoada apps show APP",
  ];
  return `${head}${renderTable(headings, rows, paint)}\n${notes.map((note) => `${paint("dim", note)}\n`).join("")}`;
}

export function renderApp(app: App, unknown: string | undefined, nowMs: number, paint: Paint): string {
  const { state, sinceMs, backup, survival, history = [], mutedUntilMs } = app;
  const withWhy = (text: string, why: string | undefined): string => (why === undefined ? text : `${text}: ${why}`);
  const since = sinceMs === undefined ? "" : ` since ${timeOf(sinceMs)} (${spanOf(sinceMs, nowMs)})`;
  const until =
    mutedUntilMs === undefined ? "until you run: revoada apps unmute " + app.name : `until ${timeOf(mutedUntilMs)}`;
  const facts: readonly Fact[] = [
    ["app", app.name],
    ["state", { text: withWhy(`${state}${since}`, unknown), style: styles[state] }],
    [isFaulty(app) ? "broken link" : "waits for", faultOf(app)],
    ["muted", app.isMuted ? until : ""],
    ...app.urls.map(({ url, address, status }): Fact => {
      return [
        "url",
        `${url}${address === undefined ? "" : ` at ${address}`}${status === undefined ? "" : `: ${status}`}`,
      ];
    }),
    ...app.unchecked.map((text): Fact => ["not checked", text]),
    ["programs", app.programs.map(({ kind, name }) => `${kind} ${name}`).join(", ")],
    ["machines", app.nodes.join(", ")],
    ["backup", withWhy(backupOf(backup, nowMs), backup?.why)],
    ["survives", withWhy(survivalWords[survival?.state ?? "unknown"], survival?.why)],
  ];
  const rows = history.map(({ atMs, state: text, why = "" }, index): readonly Cell[] => [
    timeOf(atMs),
    { text, style: styles[text] },
    spanOf(atMs, history[index + 1]?.atMs ?? nowMs),
    why,
  ]);
  const table = rows.length === 0 ? "" : `\n${renderTable(["FROM", "STATE", "FOR", "WHY"], rows.toReversed(), paint)}`;
  return (
    renderFacts(
      facts.filter(([, cell]) => cell !== ""),
      paint,
    ) + table
  );
}
