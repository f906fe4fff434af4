import { networkCheck, type NetworkReport, type PathLine } from "@revoada/pod-host/internal/client";
import type { CommandSpec } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { type Cell, type Paint, renderTable } from "../output.ts";
import { clientFlags, onNode, show } from "./common.ts";

const results: Readonly<Record<PathLine["result"], Cell>> = {
  works: { text: "works", style: "green" },
  fails: { text: "fails", style: "red" },
  unknown: { text: "not known", style: "yellow" },
};

function rowOf({ kind, from = "-", to, holder, result, cause = "" }: PathLine): readonly Cell[] {
  return [kind, from, holder === undefined ? to : `${to} on ${holder}`, results[result], cause];
}

function renderNetwork({ paths, unlisted }: NetworkReport, paint: Paint): string {
  if (paths.length === 0) return "there is no path to check: the cluster has one voter and no pod network\n";
  const count = (wanted: PathLine["result"]): number => paths.filter(({ result }) => result === wanted).length;
  const rest = unlisted === 0 ? "" : `; ${unlisted} more between pod networks are probed in rotation`;
  const remedies = new Set(paths.flatMap(({ remedy }) => remedy ?? []));
  return [
    renderTable(["PATH", "FROM", "TO", "RESULT", "LIKELY CAUSE"], paths.map(rowOf), paint),
    `\nworking: ${count("works")}, failing: ${count("fails")}, not known: ${count("unknown")}${rest}\n`,
    ...Array.from(remedies, (remedy) => `remedy: ${remedy}\n`),
  ].join("");
}

/** `revoada network check`. */
export const networkCommands: readonly CommandSpec[] = [
  {
    path: ["network", "check"],
    summary: "show which paths between the machines work, and why others fail",
    details: [
      "Shows the probes between voters, between the pod networks of nodes, and to each floating address. Needs no quorum.",
      "Exits with 1 if a path fails.",
    ],
    flags: clientFlags,
    examples: [{ command: "revoada network check", meaning: "each pair, with the likely cause of a failure" }],
    run: onNode(async (invocation, node) => {
      const { signal } = invocation.io;
      const report = await networkCheck.call(node.control, undefined, { signal });
      show(invocation, report, (paint) => renderNetwork(report, paint));
      return report.paths.some(({ result }) => result === "fails") ? exitCodes.failed : exitCodes.ok;
    }),
  },
];
