import type { RiskReport } from "@revoada/fabric";
import type { RowState } from "../src/protocol.ts";
import { counted, sentence } from "./format.ts";
import { Why } from "./parts.tsx";

const maxOnCard = 2;

interface Props {
  readonly machine: string;
  readonly report: RiskReport | undefined;
  /** Only the first risks and doubts, without their remedies. */
  readonly isBrief?: boolean;
}

function verdictOf(open: number, accepted: number, doubts: number): RowState {
  if (open > 0) return { state: `${counted(open, "risk")} if it is lost`, tone: "warning" };
  if (accepted > 0) return { state: `${counted(accepted, "accepted risk")} if it is lost`, tone: "idle" };
  if (doubts > 0) return { state: `The cluster may survive its loss: ${counted(doubts, "doubt")}`, tone: "warning" };
  return { state: "The cluster survives its loss", tone: "good" };
}

/** What the loss of one machine would do. */
export function NextLoss({ machine, report, isBrief = false }: Props) {
  if (report === undefined) return null;
  if (!report.nodes.includes(machine)) return <small class="dot idle">The effect of its loss is not known yet</small>;
  const risks = report.risks.filter(({ nodes }) => nodes.includes(machine));
  const open = risks.filter(({ isAccepted }) => !isAccepted);
  const doubts = report.doubts?.filter(({ nodes }) => nodes.includes(machine)) ?? [];
  const { state, tone } = verdictOf(open.length, risks.length - open.length, doubts.length);
  return (
    <div>
      <small class={`dot ${tone}`}>{state}</small>
      {(isBrief ? open.slice(0, maxOnCard) : risks).map(({ id, message, remedy, isAccepted }) => (
        <div key={id}>
          <Why text={sentence(isAccepted ? `accepted: ${message}` : message)} />
          {!isBrief && <Why text={sentence(remedy)} />}
        </div>
      ))}
      {(isBrief ? doubts.slice(0, maxOnCard) : doubts).map(({ message }) => (
        <Why key={message} text={sentence(`not known: ${message}`)} />
      ))}
    </div>
  );
}

/** The verdict for all machines, and the weaknesses that belong to no machine's card. */
export function RiskSummary({ report: { summary, warnings = [] } }: { readonly report: RiskReport }) {
  const open = warnings.filter(({ isAccepted }) => !isAccepted);
  return (
    <div class="muted">
      <p>Next loss: {summary}.</p>
      {open.length > 0 && (
        <details>
          <summary>{counted(open.length, "warning")}</summary>
          {open.map(({ id, message, remedy }) => (
            <Why key={id} text={`${sentence(message)} ${sentence(remedy)}`} />
          ))}
        </details>
      )}
    </div>
  );
}
