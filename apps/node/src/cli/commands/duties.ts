import { shortId } from "@revoada/fabric/internal";
import type { DutyReport } from "@revoada/formation/internal";
import type { CommandSpec } from "../command.ts";
import { type Cell, type Paint, renderTable } from "../output.ts";
import { clientFlags, onNode, show } from "./common.ts";

const stateStyles: Readonly<Partial<Record<DutyReport["state"], "green" | "yellow" | "red">>> = {
  running: "green",
  starting: "yellow",
  stopping: "yellow",
  failed: "red",
};

function renderDuties(duties: readonly DutyReport[], paint: Paint): string {
  const rows = duties.map(({ duty, kind, state, nodes, token, error }): readonly Cell[] => {
    const style = stateStyles[state];
    return [
      duty,
      kind === "singleton" ? "one master" : "every master",
      nodes.map(shortId).join(", ") || "nobody",
      token === undefined ? "-" : `${token.term}/${token.index}`,
      style === undefined ? state : { text: state, style },
      error ?? "-",
    ];
  });
  return renderTable(["DUTY", "RUNS ON", "NODES", "TOKEN", "HERE", "ERROR"], rows, paint);
}

/** `revoada duty list`. */
export const dutyListCommand: CommandSpec = {
  path: ["duty", "list"],
  summary: "list the duties of masters with their holders and fencing tokens",
  details: [
    "A singleton duty's token increases with each new holder, and writes with an older token are refused. Duties that run on",
    "every master are listed as those nodes report them. HERE is the duty's state on this node.",
  ],
  flags: clientFlags,
  examples: [
    { command: "revoada duty list", meaning: "duties and their holders" },
    { command: "revoada duty list -o json", meaning: "as JSON, with full ids" },
  ],
  run: onNode(async (invocation, node) => {
    const { duties } = await node.status();
    show(invocation, { duties }, (paint) => renderDuties(duties, paint));
  }),
};
