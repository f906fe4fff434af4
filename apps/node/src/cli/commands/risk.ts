import type { RiskWarning } from "@revoada/fabric";
import type { Command } from "@revoada/service-kit";
import { acceptRisk, listRisks, type RiskList, unacceptRisk } from "@revoada/what-if/internal/methods";
import type { NodeClient } from "../../client.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { oneLine, type Paint, renderFacts } from "../output.ts";
import { doubtFacts, summaryFact } from "../risk-report.ts";
import { clientFlags, onNode, show } from "./common.ts";

/** The daemon waits up to a minute for a prediction. */
const timeoutMs = 75_000;

function call<Result>(
  { io, arguments: [id = ""] }: Invocation,
  { control }: NodeClient,
  command: Command<{ readonly id: string }, Result>,
): Promise<Result> {
  return command.call(control, { id }, { signal: io.signal, timeoutMs });
}

function renderRisk(label: string, { id, message, remedy, isAccepted }: RiskWarning, paint: Paint): string {
  return renderFacts(
    [
      ["id", isAccepted ? `${id} (accepted)` : { text: id, style: "yellow" }],
      [label, message],
      ["remedy", remedy],
    ],
    paint,
  );
}

export function renderList(list: RiskList, paint: Paint): string {
  const { risks, doubts = [], warnings = [] } = list;
  const parts = [
    renderFacts([summaryFact(list), ...doubtFacts(doubts)], paint),
    ...risks.map((risk) => renderRisk("risk", risk, paint)),
    ...warnings.map((warning) => renderRisk("warning", warning, paint)),
  ];
  const all = [...risks, ...warnings];
  const absent = list.acceptedIds.filter((id) => !all.some((risk) => risk.id === id));
  // What a machine has already taken down is no risk of the next loss.
  const label = list.state === "unknown" ? "accepted" : "accepted, and either resolved or already down";
  if (absent.length > 0) parts.push(`${label}: ${absent.join(", ")}\n`);
  if (all.some(({ isAccepted }) => !isAccepted))
    parts.push(`${paint("dim", "to live with a risk, run: revoada risk accept ID")}\n`);
  return parts.join("\n");
}

const listCommand: CommandSpec = {
  path: ["risk", "list"],
  summary: "list what would stay down after the loss of one machine",
  details: ["Exits with 1 if a risk has not been accepted, or if the answer is not known."],
  flags: clientFlags,
  examples: [{ command: "revoada risk list", meaning: "each risk with its id and remedy" }],
  run: onNode(async (invocation, node) => {
    const list = await listRisks.call(node.control, undefined, { signal: invocation.io.signal, timeoutMs });
    show(invocation, list, (paint) => renderList(list, paint));
    return list.state === "survives" ? exitCodes.ok : exitCodes.failed;
  }),
};

const acceptCommand: CommandSpec = {
  path: ["risk", "accept"],
  summary: "stop warning about a risk, until its cause changes",
  arguments: [{ name: "ID", required: true }],
  flags: clientFlags,
  examples: [{ command: "revoada risk accept volume/default/cache", meaning: "a local volume that may be lost" }],
  run: onNode(async (invocation, node) => {
    const risk = await call(invocation, node, acceptRisk);
    show(invocation, risk, () => `accepted: ${oneLine(risk.message)}\n`);
  }),
};

const unacceptCommand: CommandSpec = {
  path: ["risk", "unaccept"],
  summary: "warn about an accepted risk again",
  arguments: [{ name: "ID", required: true }],
  flags: clientFlags,
  examples: [{ command: "revoada risk unaccept volume/default/cache", meaning: "status shows it again" }],
  run: onNode(async (invocation, node) => {
    const result = await call(invocation, node, unacceptRisk);
    show(invocation, result, () => `${result.id} is no longer accepted\n`);
  }),
};

/** `revoada risk …`. */
export const riskCommands: readonly CommandSpec[] = [listCommand, acceptCommand, unacceptCommand];
