/** The lines about risks that several commands print. */
import { isFabricError, type RiskDoubt, type RiskReport, type RiskWarning } from "@revoada/fabric";
import { reportRisks } from "@revoada/what-if/internal/methods";
import type { NodeClient } from "../client.ts";
import { type Cell, type Paint, renderFacts, type Style } from "./output.ts";

type Fact = readonly [string, Cell];

/** How long a command that changes the members waits for the report. */
export const afterChangeWaitMs = 20_000;
/** How much longer than the daemon a command waits. */
const marginMs = 5_000;
const maxShown = 3;
const styles: Readonly<Record<RiskReport["state"], Style>> = { survives: "green", "at-risk": "yellow", unknown: "dim" };

/** Undefined if the daemon does not have the service. The report accompanies another result, so a failure is only shown. */
export async function askRisks(
  { control }: NodeClient,
  question: { readonly waitMs: number; readonly afterLeave?: boolean },
  signal: AbortSignal,
): Promise<RiskReport | undefined> {
  try {
    return await reportRisks.call(control, question, { signal, timeoutMs: question.waitMs + marginMs });
  } catch (error) {
    if (signal.aborted || !isFabricError(error)) throw error;
    if (error.code === "CONTROL_UNKNOWN_METHOD") return undefined;
    return { state: "unknown", summary: `not known: ${error.message}`, nodes: [], risks: [] };
  }
}

export function summaryFact({ state, summary, doubts = [] }: RiskReport): Fact {
  return ["next loss", { text: summary, style: doubts.length > 0 ? "yellow" : styles[state] }];
}

export function doubtFacts(doubts: readonly RiskDoubt[]): readonly Fact[] {
  return doubts.map(({ message }) => ["not known", message]);
}

function factsOf(label: string, all: readonly RiskWarning[]): readonly Fact[] {
  const shown = all.filter(({ isAccepted }) => !isAccepted).slice(0, maxShown);
  return shown.flatMap(({ message, remedy }): readonly Fact[] => [
    [label, { text: message, style: "yellow" }],
    ["remedy", remedy],
  ]);
}

/** The summary, and the first risks and warnings that were not accepted. Doubts matter once no risk is left. */
export function riskFacts(report: RiskReport | undefined): readonly Fact[] {
  if (report === undefined) return [];
  const { state, risks, doubts = [], warnings = [] } = report;
  return [
    summaryFact(report),
    ...factsOf("risk", risks),
    ...doubtFacts(state === "survives" ? doubts.slice(0, maxShown) : []),
    ...factsOf("warning", warnings),
  ];
}

export function renderRisks(report: RiskReport | undefined, paint: Paint = (_style, text) => text): string {
  return report === undefined ? "" : renderFacts(riskFacts(report), paint);
}
