import { resolve } from "node:path";
import { prescribedStrategies, proveLiveness, type FabricStrategy } from "@revoada/fabric";
import type { DeclarationReport } from "@revoada/host/internal/client";
import { looksLikeFile } from "../../config/parsers.ts";
import { askedStrategy, defaultTopology, strategyInFile } from "../../daemon/declare.ts";
import { CliUsageError } from "../../errors.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { type Cell, type Paint, renderFacts } from "../output.ts";
import { clientFlags, numberFlag, show, withNode } from "./common.ts";
import { runSwitch, switchFlags } from "./switching.ts";

const topologyFlags: readonly FlagSpec[] = [
  { name: "topology", value: "NAME", summary: "also switch to this topology" },
  { name: "min-nodes", value: "N", summary: "the minimum number of nodes, if the topology does not fix it" },
];

/** Parses `--min-nodes`. Throws `CLI_INVALID_VALUE`. */
export function minNodesOf(invocation: Invocation): { readonly minNodes?: number } {
  const minNodes = numberFlag(invocation, "min-nodes", { least: 1, most: 1024 });
  return minNodes === undefined ? {} : { minNodes };
}

/** Loads and validates a strategy by name, or from a file relative to the working directory. */
export function strategyNamed({ io }: Invocation, asked: string): Promise<FabricStrategy> {
  const isName = Object.hasOwn(prescribedStrategies, asked) || !looksLikeFile(asked);
  return isName ? askedStrategy(asked) : strategyInFile(asked, resolve(io.workingDirectory, asked));
}

function givenStrategy(invocation: Invocation): Promise<FabricStrategy> {
  const [name] = invocation.arguments;
  const file = invocation.value("file");
  if (name !== undefined && file === undefined) return strategyNamed(invocation, name);
  if (name === undefined && file !== undefined)
    return strategyInFile(file, resolve(invocation.io.workingDirectory, file));
  throw new CliUsageError("CLI_MISSING_ARGUMENT", "strategy apply needs NAME or -f FILE, and not both");
}

/**
 * The topology of a new cluster, where the present one could not do: `solo` has room for one voter, and a cluster that gives up waiting for its third
 * machine lacks the nodes for any other.
 */
function impliedTopology(invocation: Invocation, strategy: FabricStrategy): Promise<string | undefined> {
  return withNode(invocation, async (client) => {
    const { topology } = await client.declaration();
    const givesUp = strategy.consensus.protocol === "standalone" && (await client.status()).condition === "forming";
    return topology.name === "solo" || givesUp ? defaultTopology(strategy) : undefined;
  });
}

/** `revoada strategy apply`. */
export const strategyApplyCommand: CommandSpec = {
  path: ["strategy", "apply"],
  summary: "switch the cluster to another strategy; rolled back if it does not converge in time",
  details: [
    "The declaration is validated first: five voters need a topology of at least five nodes. The number of voters,",
    "placement, and the seal and reconciliation intervals apply immediately. Election and gossip timings apply after each",
    "node's next restart; revoada strategy show lists them. Run this on a master.",
  ],
  arguments: [{ name: "NAME", required: false, completes: "file" }],
  flags: [
    { name: "file", short: "f", value: "FILE", summary: "the strategy as YAML or JSON", completes: "file" },
    ...topologyFlags,
    ...switchFlags,
  ],
  examples: [
    { command: "revoada strategy apply homelab", meaning: "from solo to three voting masters" },
    { command: "revoada strategy apply -f strategy.yaml --dry-run", meaning: "validate it" },
    { command: "revoada strategy apply datacenter --topology cluster_5m_nw", meaning: "five voting masters" },
  ],
  run: async (invocation) => {
    const strategy = await givenStrategy(invocation);
    const topology = invocation.value("topology") ?? (await impliedTopology(invocation, strategy));
    return runSwitch(invocation, {
      strategy,
      ...(topology === undefined ? {} : { topology }),
      ...minNodesOf(invocation),
    });
  },
};

type Fact = readonly [string, Cell];

function flat(value: unknown, path: string): readonly Fact[] {
  if (typeof value !== "object" || value === null) return [[path, String(value)]];
  return Object.entries(value).flatMap(([name, inner]) => flat(inner, path === "" ? name : `${path}.${name}`));
}

function renderDeclaration(report: DeclarationReport, paint: Paint): string {
  const { id, strategy, topology, switching, unadopted, refusal } = report;
  const facts: Fact[] = [
    ["declaration", id],
    ["topology", `${topology.name}, at least ${topology.minNodes} nodes`],
    ...flat(strategy, ""),
  ];
  if (switching !== undefined)
    facts.push([
      "switching",
      { text: `from ${switching.from}: ${switching.missing ?? "almost complete"}`, style: "yellow" },
    ]);
  if (unadopted.length > 0) facts.push(["from the next start", { text: unadopted.join(", "), style: "yellow" }]);
  if (refusal !== undefined) facts.push(["not followed here", { text: refusal, style: "red" }]);
  return renderFacts(facts, paint);
}

async function showNamed(invocation: Invocation, name: string): Promise<void> {
  const strategy = await strategyNamed(invocation, name);
  proveLiveness(strategy);
  show(invocation, strategy, (paint) => renderFacts(flat(strategy, ""), paint));
}

/** `revoada strategy show`. */
export const strategyShowCommand: CommandSpec = {
  path: ["strategy", "show"],
  summary: "show the active strategy and topology, or a named strategy",
  details: [
    "With a name (homelab, datacenter, solo) or a file, the strategy is validated and printed without a daemon. The YAML or JSON",
    "output can be edited and passed to --strategy or strategy apply -f.",
  ],
  arguments: [{ name: "NAME|FILE", required: false, completes: "file" }],
  flags: clientFlags,
  examples: [
    { command: "revoada strategy show", meaning: "the active strategy, and changes that need a restart" },
    { command: "revoada strategy show homelab -o yaml > strategy.yaml", meaning: "a template for your own" },
  ],
  run: async (invocation) => {
    const [name] = invocation.arguments;
    if (name !== undefined) return showNamed(invocation, name);
    return withNode(invocation, async (client) => {
      const report = await client.declaration();
      show(invocation, report, (paint) => renderDeclaration(report, paint));
    });
  },
};
