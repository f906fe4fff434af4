import { shortId } from "@revoada/fabric/internal";
import type { CommandSpec } from "../command.ts";
import { renderTable, type Cell } from "../output.ts";
import { clientFlags, onNode, show } from "./common.ts";
import { operatorCell, operatorHeading, placeOf } from "./place.ts";

/** Mentions archived blocks, if there are any. */
export function archivedText(height: number): string {
  return height === 0 ? "" : `, blocks 1 to ${height} are archived`;
}

/** A seal covers its block and all earlier ones. */
function sealCell(
  { height, sealed }: { readonly height: number; readonly sealed: boolean },
  sealedHeight: number,
): Cell {
  if (sealed) return { text: "sealed", style: "green" };
  return height <= sealedHeight ? "by a later one" : "";
}

/** `revoada chain show`. */
export const chainShowCommand: CommandSpec = {
  path: ["chain", "show"],
  summary: "verify the chain and list every role change",
  flags: clientFlags,
  examples: [{ command: "revoada chain show", meaning: "each change with its time and reason" }],
  run: onNode(async (invocation, node) => {
    const report = await node.chainShow();
    show(invocation, report, (paint) => {
      const rows = report.blocks.map((block): readonly Cell[] => [
        String(block.height),
        block.verb === "recover" ? { text: block.verb, style: "red" } : block.verb,
        shortId(block.node),
        placeOf(block),
        `${block.term}/${block.index}`,
        new Date(block.timeMs).toISOString(),
        sealCell(block, report.sealedHeight),
        ...operatorCell(block),
        block.reason,
      ]);
      const head = `cluster ${report.cluster}, founded by ${shortId(report.founder)}, sealed up to ${report.sealedHeight}${archivedText(report.archivedHeight)}`;
      return `${paint("dim", head)}\n${renderTable(["HEIGHT", "SHIFT", "NODE", "PLACE", "TERM/INDEX", "TIME", "SEAL", ...operatorHeading(report.blocks), "REASON"], rows, paint)}`;
    });
  }),
};
