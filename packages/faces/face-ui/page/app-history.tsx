import type { AppChange, AppState } from "@revoada/fabric";
import { stateName } from "./app-states.ts";
import { counted, duration, when } from "./format.ts";

const stripMs = 30 * 86_400_000;
const maxListed = 20;
const legend: readonly AppState[] = ["up", "running", "failing", "down", "stopped", "unknown"];

interface Period extends AppChange {
  readonly lengthMs: number;
}

/** Covers the 30 days before `endMs`. The time before the first change is not known. */
function periodsOf(history: readonly AppChange[], endMs: number): readonly Period[] {
  const startMs = endMs - stripMs;
  const changes: readonly AppChange[] = [{ atMs: startMs, state: "unknown" }, ...history];
  return changes.flatMap((change, index) => {
    const atMs = Math.max(startMs, change.atMs);
    const untilMs = changes[index + 1]?.atMs ?? endMs;
    return untilMs <= startMs ? [] : { ...change, atMs, lengthMs: Math.max(0, untilMs - atMs) };
  });
}

function totalsOf(periods: readonly Period[]): string {
  const totals = [...Map.groupBy(periods, ({ state }) => state)].map(([state, some]) => {
    const totalMs = some.reduce((sum, { lengthMs }) => sum + lengthMs, 0);
    return `${stateName(state)} for ${duration(totalMs)}`;
  });
  return totals.join(", ");
}

function describe({ atMs, state, lengthMs, why }: Period): string {
  return `${when(atMs)}: ${stateName(state)} for ${duration(lengthMs)}${why ? ` (${why})` : ""}`;
}

function Troubles({ of }: { readonly of: readonly Period[] }) {
  const troubles = of.filter(({ state }) => state === "down" || state === "failing").toReversed();
  if (troubles.length === 0) return null;
  // An outage goes on when only its reason changes.
  const count = (wanted: AppState, noun: string): string | false => {
    const starts = of.filter(({ state }, index) => state === wanted && of[index - 1]?.state !== wanted).length;
    return starts > 0 && counted(starts, noun);
  };
  return (
    <details class="why">
      <summary>{[count("down", "outage"), count("failing", "failure")].filter(Boolean).join(", ")}</summary>
      <ol>
        {troubles.slice(0, maxListed).map((period, index) => (
          <li key={index}>{describe(period)}</li>
        ))}
        {troubles.length > maxListed && <li>and {troubles.length - maxListed} earlier</li>}
      </ol>
    </details>
  );
}

/** The last 30 days of an app, to scale. The style sheet widens short troubles, and never time in which it worked. */
export function AppHistory({ history, nowMs }: { readonly history: readonly AppChange[]; readonly nowMs: number }) {
  const endMs = Math.max(nowMs, history.at(-1)?.atMs ?? 0);
  const periods = periodsOf(history, endMs);
  const share = (ms: number): string => `${(100 * ms) / stripMs}%`;
  return (
    <div>
      <div class="strip" role="img" aria-label={`The last 30 days: ${totalsOf(periods)}`}>
        {periods.map((period, index) => (
          <span
            key={index}
            data-state={period.state}
            title={describe(period)}
            style={{ right: share(endMs - period.atMs - period.lengthMs), width: share(period.lengthMs) }}
          />
        ))}
      </div>
      <div class="spread" aria-hidden="true">
        <small>30 days ago</small>
        <small>now</small>
      </div>
      <Troubles of={periods} />
    </div>
  );
}

/** Explains the shapes of the strips. */
export function HistoryLegend() {
  return (
    <div class="chips legend" aria-hidden="true">
      {legend.map((state) => (
        <small key={state}>
          <span class="strip">
            <span data-state={state} />
          </span>
          {state === "stopped" ? "stopped or starting" : stateName(state)}
        </small>
      ))}
    </div>
  );
}
