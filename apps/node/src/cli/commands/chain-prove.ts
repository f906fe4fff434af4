import { checkpointOf, ed25519Verifier, joinChain, proveNode } from "@revoada/attest-blake3";
import { verifyProofWith } from "@revoada/attest-blake3/verify";
import { parseClusterId, parseNodeId, type ClusterId, type NodeId } from "@revoada/fabric";
import { shellWord } from "@revoada/utils";
import { dataDirectoryFlag } from "../../config/settings.ts";
import { CliUsageError, CliValueError } from "../../errors.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { writeOutput } from "../files.ts";
import { withNode } from "./common.ts";
import { borderlineNote, checkpointFlag, readEvidence } from "./chain-verify.ts";

const sourceFlags: readonly FlagSpec[] = [
  dataDirectoryFlag,
  {
    name: "chain",
    value: "FILE",
    summary: "read an export or archived segments instead of asking the daemon; repeatable; needs --cluster",
    completes: "file",
    repeatable: true,
  },
  { name: "cluster", value: "ID", summary: "the expected cluster id" },
];

interface Source {
  readonly chain: Uint8Array;
  readonly clusterId: ClusterId;
  /** All node ids in the chain. Undefined for a file, which has not been parsed yet. */
  readonly known?: readonly string[];
}

/** Loads the chain from the daemon or from `--chain`. */
async function sourceOf(invocation: Invocation): Promise<Source> {
  const files = invocation.values("chain");
  const given = invocation.value("cluster");
  if (files.length > 0) {
    if (given === undefined)
      throw new CliUsageError("CLI_MISSING_FLAG", "--chain FILE needs --cluster ID as the root of trust");
    const clusterId = parseClusterId(given, "--cluster");
    const chains = await Promise.all(files.map((file) => readEvidence(invocation, file)));
    const [only] = chains;
    return { chain: only !== undefined && chains.length === 1 ? only : joinChain(chains, clusterId), clusterId };
  }
  return withNode(invocation, async (node) => {
    const { blocks, founder, cluster, nodes } = await node.chainShow();
    const known = [...new Set([founder, ...nodes, ...blocks.map((block) => block.node)])];
    return { chain: await node.chainExport(), clusterId: parseClusterId(cluster, "cluster"), known };
  });
}

/** Resolves a node id, or a unique prefix if the chain's nodes are known. */
function nodeOf(given: string, known: readonly string[] | undefined): NodeId {
  if (known === undefined) return parseNodeId(given, "--node");
  const matching = known.filter((id) => id.startsWith(given));
  if (matching.length === 1) return matching[0] as NodeId;
  // A full id that is not in the chain yields a proof of absence.
  if (matching.length === 0 && given.length === 64) return parseNodeId(given, "--node");
  const problem = matching.length === 0 ? "no node of the chain begins" : `${matching.length} nodes of the chain begin`;
  throw new CliValueError(`--node: ${problem} with ${JSON.stringify(given)}`);
}

function timeOf(text: string): number {
  const timeMs = /^\d{4}-\d{2}-\d{2}/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isSafeInteger(timeMs) && timeMs >= 0) return timeMs;
  throw new CliValueError(`--at: expected a time such as 2026-05-01T12:00:00Z, got ${JSON.stringify(text)}`);
}

function required(invocation: Invocation, flag: string): string {
  const value = invocation.value(flag);
  if (value === undefined) throw new CliUsageError("CLI_MISSING_FLAG", `chain prove needs --${flag}`);
  return value;
}

async function prove(invocation: Invocation): Promise<number> {
  const atMs = timeOf(required(invocation, "at"));
  const wanted = required(invocation, "node");
  const from = await checkpointFlag(invocation);
  const { chain, clusterId, known } = await sourceOf(invocation);
  const node = nodeOf(wanted, known);
  const options = from === undefined ? {} : { from };
  const proof = proveNode(chain, clusterId, { node, atMs, ...options });
  const verdict = verifyProofWith(proof, clusterId, ed25519Verifier(), options);
  const { stderr, stdout } = invocation.io;
  if (!verdict.ok) {
    const { reason, height, message } = verdict.fault;
    stderr.write(`the chain does not prove it: ${reason} at height ${height}: ${message}\n`);
    return exitCodes.failed;
  }
  const file = invocation.value("output") ?? `${node.slice(0, 12)}-${atMs}.proof`;
  await writeOutput(invocation, file, proof);
  const rest = from === undefined ? `--cluster ${clusterId}` : `--from ${shellWord(invocation.value("from") ?? "")}`;
  stdout.write(
    `${proof.length} bytes written to ${file}\nverify with: revoada chain verify ${shellWord(file)} ${rest}\n`,
  );
  if (verdict.untilMs === undefined)
    stderr.write("nothing later is sealed: the proof reaches up to the last sealed shift, not to the time asked for\n");
  if (verdict.borderline) stderr.write(`${borderlineNote}\n`);
  return exitCodes.ok;
}

/** `revoada chain prove`. */
export const chainProveCommand: CommandSpec = {
  path: ["chain", "prove"],
  summary: "write a self-contained proof of a node's role at a given time",
  details: [
    "The time is committed time: the median of the voters' clocks, to within six seconds. With --from the proof begins at a checkpoint that",
    "the verifier has, and stays small however often voters were replaced since genesis.",
  ],
  flags: [
    { name: "node", value: "ID", summary: "the node's id or an id prefix" },
    { name: "at", value: "TIME", summary: "the time, as in 2026-05-01T12:00:00Z" },
    { name: "output", short: "o", value: "FILE", summary: "where to write the proof", completes: "file" },
    { name: "from", value: "CHECKPOINT", summary: "begin at this checkpoint", completes: "file" },
    ...sourceFlags,
  ],
  examples: [
    {
      command: "revoada chain prove --node 3f9a --at 2026-05-01T12:00:00Z -o shift.proof",
      meaning: "then: revoada chain verify shift.proof --cluster ID",
    },
  ],
  run: prove,
};

/** `revoada chain checkpoint`. */
export const chainCheckpointCommand: CommandSpec = {
  path: ["chain", "checkpoint"],
  summary: "save the state at the latest sealed block as a starting point for chain verify",
  arguments: [{ name: "FILE", required: true, completes: "file" }],
  flags: sourceFlags,
  examples: [
    {
      command: "revoada chain checkpoint may.checkpoint",
      meaning: "later: revoada chain verify cluster.chain --from may.checkpoint",
    },
  ],
  run: async (invocation) => {
    const [file = ""] = invocation.arguments;
    const { chain, clusterId } = await sourceOf(invocation);
    const bytes = checkpointOf(chain, clusterId, ed25519Verifier());
    await writeOutput(invocation, file, bytes);
    invocation.io.stdout.write(
      `${bytes.length} bytes written to ${file}\nverify what follows with: revoada chain verify CHAIN --from ${shellWord(file)}\n`,
    );
  },
};
