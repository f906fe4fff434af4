import { ed25519Verifier } from "@revoada/attest-blake3";
import { type IncidentVerdict, verifyIncident } from "@revoada/attest-blake3/verify";
import { FabricError, type Incident, parseClusterId } from "@revoada/fabric";
import { describeIncident } from "@revoada/fabric/formation";
import type { CommandSpec } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { type Cell, type Paint, renderFacts, renderTable, type Style } from "../output.ts";
import { clientFlags, show, withNode } from "./common.ts";

type Line = Incident & { readonly summary: string; readonly proof: IncidentVerdict };

const proofStyles: Readonly<Record<IncidentVerdict["state"], Style>> = {
  verified: "green",
  unsealed: "yellow",
  recovered: "yellow",
  unsigned: "dim",
  invalid: "red",
};

const toSecond = (timeMs: number): string => new Date(timeMs).toISOString().replace(/\.\d+/, "");

function stateOf({ state, isLocal, needs }: Incident): Cell {
  const marks = [...(needs ? ["needs you"] : []), ...(isLocal === true ? ["seen here"] : [])];
  if (marks.length > 0) return { text: marks.join(", "), style: "red" };
  return state === "repairing" ? { text: state, style: "yellow" } : state;
}

function renderAll(lines: readonly Line[], paint: Paint): string {
  if (lines.length === 0) return "no incidents\n";
  const rows = lines.map((line) => {
    const { state } = line.proof;
    return [line.id, stateOf(line), { text: state, style: proofStyles[state] }, line.summary];
  });
  const advice = lines.flatMap(({ id, needs = [] }) => needs.map((need) => `${id}: ${need}\n`)).join("");
  const hint = "revoada incidents ID shows each step, whether a block proves it, and why a program waits";
  return `${renderTable(["ID", "STATE", "BLOCKS", "WHAT HAPPENED"], rows, paint)}\n${advice}${paint("dim", hint)}\n`;
}

function renderOne(line: Line, paint: Paint): string {
  const { summary, proof, needs = [] } = line;
  const rows = describeIncident(line, toSecond).steps.map(({ text, atMs, block }) => {
    const source = block && `block ${block.height}, ${proof.proven.includes(block.height) ? "verified" : "not proven"}`;
    return [atMs === undefined ? "-" : new Date(atMs).toISOString(), source ?? "observed", text];
  });
  const facts = [
    ["incident", summary],
    ["state", stateOf(line)],
    ...needs.map((need) => ["to do", need] as const),
    ...(line.nextLoss === undefined ? [] : [["at its end", line.nextLoss] as const]),
    ["blocks", { text: proof.message, style: proofStyles[proof.state] }],
  ] as const;
  return `${renderFacts(facts, paint)}\n${renderTable(["TIME", "SOURCE", "STEP"], rows, paint)}`;
}

/** `revoada incidents`. */
export const incidentsCommand: CommandSpec = {
  path: ["incidents"],
  summary: "show the losses of nodes and of the quorum, and how each was repaired",
  details: [
    "Needs no quorum. The command verifies each incident's signed blocks, and exits with 1 if one is invalid. Blocks prove evictions,",
    "roles, votes and returns. Heartbeats, names and programs are observed, not signed.",
  ],
  arguments: [{ name: "ID", required: false }],
  flags: [
    ...clientFlags,
    { name: "json", summary: "the same as --output json" },
    { name: "cluster", value: "ID", summary: "verify against this cluster id instead of the node's" },
  ],
  examples: [
    { command: "revoada incidents", meaning: "one line for each incident, the newest first" },
    { command: "revoada incidents 14", meaning: "the steps of one" },
    { command: "revoada incidents --json", meaning: "all facts, with the verdict on the blocks" },
  ],
  async run(invocation) {
    const [id] = invocation.arguments;
    const given = invocation.value("cluster");
    const trusted = given === undefined ? undefined : parseClusterId(given, "--cluster");
    return withNode(invocation, async (node) => {
      const cluster = trusted ?? parseClusterId((await node.status()).cluster);
      const verifier = ed25519Verifier();
      const incidents: Line[] = [];
      for (const incident of await node.incidents()) {
        if (id !== undefined && incident.id !== id) continue;
        const evidence = (await node.incidentEvidence(incident.id)) ?? new Uint8Array();
        const { summary } = describeIncident(incident, toSecond);
        incidents.push({ ...incident, summary, proof: verifyIncident(incident, evidence, cluster, verifier) });
      }
      const one = id === undefined ? undefined : incidents[0];
      if (id !== undefined && one === undefined)
        throw new FabricError("NODE_UNKNOWN_ID", `there is no incident ${JSON.stringify(id)}: see revoada incidents`);
      show(invocation, { cluster, incidents }, (paint) => (one ? renderOne(one, paint) : renderAll(incidents, paint)));
      return incidents.some(({ proof }) => proof.state === "invalid") ? exitCodes.failed : exitCodes.ok;
    });
  },
};
