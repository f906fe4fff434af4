import type { ApprovalAttestor } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { BlockLine, ShiftReport } from "@revoada/host/internal/client";
import type { NodeClient } from "../../client.ts";
import type { CommandSpec } from "../command.ts";
import { renderTable, type Cell } from "../output.ts";
import { orderSigned } from "../../operator/sign-off.ts";
import { clientFlags, onNode, show, withNode } from "./common.ts";
import { keyFlag, signerOf } from "./operator-key.ts";
import { operatorCell, operatorHeading, placeOf } from "./place.ts";
import { minNodesOf, strategyNamed } from "./strategy.ts";
import { runSwitch, switchFlags } from "./switching.ts";

/** Duplicated from `@revoada/formation` so that client commands need not load it. */
const verbs = ["promote", "demote", "reassign", "cordon", "quarantine", "restore", "drain"] as const;
const roles = ["master", "worker", "observer"] as const;

function renderReport({ node, dryRun, transitions, generation }: ShiftReport): string {
  const steps = transitions
    .map((step) => ("role" in step ? `${step.verb} to ${step.role}` : step.verb))
    .join(", then ");
  if (transitions.length === 0) return `${shortId(node)}: all of it holds already, at generation ${generation}\n`;
  if (dryRun) return `${shortId(node)}: would ${steps}; the formation stays at generation ${generation}\n`;
  return `${shortId(node)}: ${steps}; the formation is at generation ${generation}\n`;
}

/** `revoada formation propose`. */
export const formationProposeCommand: CommandSpec = {
  path: ["formation", "propose"],
  summary: "change a node's role or take it out of service; refused if the cluster would lose a vote",
  details: [
    "cordon: assign no new work. quarantine: also remove its vote and duties. drain: cordon and demote to standby.",
    "restore: undo cordon and quarantine. promote, demote, reassign: change the role; the leader reverts a change",
    "that conflicts with the topology. Run this on a master.",
  ],
  arguments: [
    { name: "VERB", required: true, choices: verbs },
    { name: "NODE", required: true, completes: "node" },
  ],
  flags: [
    { name: "role", value: "ROLE", summary: "for promote and reassign", choices: roles },
    { name: "dry-run", summary: "show what would be committed, and commit nothing" },
    keyFlag,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada formation propose drain 4f1c9a20", meaning: "before its machine is serviced" },
    { command: "revoada formation propose quarantine 4f1c9a20 --dry-run", meaning: "check whether it is possible" },
    { command: "revoada formation propose restore 4f1c9a20", meaning: "after maintenance" },
    { command: "revoada formation propose promote 4f1c9a20 --role observer", meaning: "a standby that serves reads" },
  ],
  run: async (invocation) => {
    const [verb = "", node = ""] = invocation.arguments;
    const role = invocation.value("role");
    const dryRun = invocation.has("dry-run");
    const asked = { verb, node, ...(role === undefined ? {} : { role }) };
    const signer = await signerOf(invocation);
    return withNode(invocation, async (client) => {
      const report =
        signer === undefined || dryRun
          ? await client.propose({ ...asked, dryRun })
          : await proposeSigned(client, signer, asked);
      show(invocation, report, () => renderReport(report));
    });
  },
};

/** An order that waits for an approval is shown as a dry run shows it. */
async function proposeSigned(
  client: NodeClient,
  signer: ApprovalAttestor,
  asked: Omit<Parameters<NodeClient["propose"]>[0], "dryRun">,
): Promise<ShiftReport> {
  const planned = await client.propose({ ...asked, dryRun: true });
  const wanted = JSON.stringify(planned.transitions);
  return orderSigned(
    client,
    signer,
    () => client.propose({ ...asked, dryRun: false }),
    ({ transitions }) => JSON.stringify(transitions) === wanted,
    (generation) => ({ ...planned, dryRun: false, generation }),
  );
}

/** `revoada formation switch-topology`. */
export const formationSwitchCommand: CommandSpec = {
  path: ["formation", "switch-topology"],
  summary: "switch the cluster to another topology; rolled back if it does not converge in time",
  details: [
    "The declaration is validated first, and refused if the cluster has too few nodes for it. No node restarts, and each",
    "step is printed as it commits. A topology from a package must first be allowed on every node with",
    "--topology-package. Run this on a master.",
  ],
  arguments: [{ name: "NAME", required: true }],
  flags: [
    { name: "strategy", value: "NAME|FILE", summary: "also switch to this strategy", completes: "file" },
    { name: "min-nodes", value: "N", summary: "the minimum number of nodes, if the topology does not fix it" },
    ...switchFlags,
  ],
  examples: [
    { command: "revoada formation switch-topology quorum_3m", meaning: "workers become standbys" },
    {
      command: "revoada formation switch-topology cluster_5m_nw --strategy five.yaml --within 2m",
      meaning: "five voting masters, or a rollback after two minutes",
    },
    {
      command: "revoada formation switch-topology '@example/three-regions?eu=1&us=1&ap=1' --dry-run",
      meaning: "validate a topology from a package",
    },
  ],
  run: async (invocation) => {
    const asked = invocation.value("strategy");
    const strategy = asked === undefined ? {} : { strategy: await strategyNamed(invocation, asked) };
    const [topology = ""] = invocation.arguments;
    return runSwitch(invocation, { topology, ...strategy, ...minNodesOf(invocation) });
  },
};

function renderInputs(block: BlockLine): string {
  const inputs = Object.entries(block.decision?.inputs ?? {});
  return inputs.map(([name, value]) => `${name}=${shortValue(value)}`).join(" ");
}

/** Shortens node ids. */
function shortValue(value: string | number | boolean): string {
  return typeof value === "string" && /^[0-9a-f]{64}$/.test(value) ? shortId(value) : String(value);
}

/** `revoada formation explain`. */
export const formationExplainCommand: CommandSpec = {
  path: ["formation", "explain"],
  summary: "show a node's role changes, who decided them and why",
  details: [
    "Changes are read from the verified chain. Replicas keep the inputs of each decision for the last",
    "4,096 generations; they are shown only if they match the hash in the chain.",
  ],
  arguments: [{ name: "NODE", required: true, completes: "node" }],
  flags: clientFlags,
  examples: [
    { command: "revoada formation explain 4f1c9a20", meaning: "by id or id prefix" },
    { command: "revoada formation explain 4f1c9a20 -o json", meaning: "with all recorded inputs" },
  ],
  run: onNode(async (invocation, client) => {
    const report = await client.explain(invocation.arguments[0] ?? "");
    show(invocation, report, (paint) => {
      const rows = report.blocks.map((block): readonly Cell[] => [
        String(block.height),
        new Date(block.timeMs).toISOString(),
        placeOf(block) === "-" ? block.verb : `${block.verb} ${placeOf(block)}`,
        block.decision?.kind ?? "",
        shortId(block.proposer),
        ...operatorCell(block),
        block.reason,
        renderInputs(block),
      ]);
      const { archivedHeight } = report;
      const earlier = archivedHeight === 0 ? "" : `shifts up to block ${archivedHeight} are archived`;
      if (rows.length === 0)
        return earlier === ""
          ? `${shortId(report.node)} founded the cluster and was never shifted\n`
          : `${shortId(report.node)} was not shifted since: ${earlier}\n`;
      const table = renderTable(
        ["HEIGHT", "TIME", "SHIFT", "DECISION", "BY", ...operatorHeading(report.blocks), "REASON", "FACTS"],
        rows,
        paint,
      );
      return earlier === "" ? table : `${paint("dim", earlier)}\n${table}`;
    });
  }),
};
