import { resolve } from "node:path";
import { type ApprovalAttestor, type ClusterId, parseClusterId, type Transition } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { DroppedShift, WaitingShift } from "@revoada/formation/internal";
import { CliUsageError, CliValueError } from "../../errors.ts";
import { operatorAttestor } from "../../operator/keys.ts";
import {
  decodeAnswer,
  decodeRequest,
  encodeAnswer,
  encodeRequest,
  maxAnswerBytes,
  maxRequestBytes,
  reviewRequest,
  shiftId,
  signRequest,
  type ReviewedRequest,
} from "../../operator/request.ts";
import { fetchRequest, signOff, submitAnswer, type SignedOutcome } from "../../operator/sign-off.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { readInput, writeOutput } from "../files.ts";
import { type Cell, counted, type Paint, renderTable } from "../output.ts";
import { clientFlags, onNode, show, withNode } from "./common.ts";

const clusterFlag: FlagSpec = { name: "cluster", value: "ID", summary: "the expected cluster id" };

function expectedCluster(invocation: Invocation): ClusterId | undefined {
  const given = invocation.value("cluster");
  return given === undefined ? undefined : parseClusterId(given, "--cluster");
}

function describeShift(transitions: readonly Transition[]): string {
  return transitions
    .map((step) => {
      const role = "role" in step ? [step.role] : [];
      const replica = "replica" in step && step.replica !== undefined ? [step.replica] : [];
      const place = [...role, ...replica].map((word) => ` ${word}`).join("");
      return `${step.verb} ${shortId(step.node)}${place}`;
    })
    .join(", ");
}

function timeOf(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

/** The pending blocks and changes, as plain data. */
function reportOf(
  { cluster, sealed, signed, operators, unsigned, waiting }: ReviewedRequest,
  dropped: readonly DroppedShift[] = [],
): unknown {
  return {
    cluster,
    signedHeight: signed.height,
    sealedHeight: sealed?.height ?? 0,
    operators,
    blocks: unsigned.map(({ height, transition, command: { reason, timeMs, approval } }) => ({
      height,
      verb: transition.verb,
      node: transition.node,
      reason,
      timeMs,
      approved: approval !== undefined,
    })),
    waiting: waiting.map(({ statement, kind, sinceMs }) => ({
      id: shiftId(statement),
      kind,
      reason: statement.reason,
      transitions: statement.transitions,
      sinceMs,
    })),
    dropped: dropped.map(({ statement, sinceMs, droppedMs, why }) => ({
      reason: statement.reason,
      transitions: statement.transitions,
      sinceMs,
      droppedMs,
      why,
    })),
  };
}

/** Lists dropped orders. The node reports these without a signature. */
function renderDropped(dropped: readonly DroppedShift[], paint: Paint): string {
  if (dropped.length === 0) return "";
  const rows = dropped.map(({ statement, droppedMs, why }): readonly Cell[] => [
    timeOf(droppedMs),
    statement.reason,
    why,
  ]);
  return `${paint("dim", `${counted(dropped.length, "order")} dropped: they cannot be approved any more`)}\n${renderTable(["DROPPED", "ORDER", "WHY"], rows, paint)}`;
}

function renderPending(reviewed: ReviewedRequest, paint: Paint): string {
  const { cluster, sealed, signed, unsigned, waiting } = reviewed;
  const head = `cluster ${cluster}: sealed by voters up to ${sealed?.height ?? 0}, signed by an operator up to ${signed.height}`;
  const lines = [paint("dim", head)];
  const [first] = unsigned;
  if (first !== undefined) {
    const rows = unsigned.map(({ height, transition, command }): readonly Cell[] => [
      String(height),
      timeOf(command.timeMs),
      transition.verb === "recover" ? { text: transition.verb, style: "red" } : describeShift([transition]),
      command.reason,
    ]);
    const since = timeOf(first.command.timeMs);
    lines.push(
      paint(
        "yellow",
        `${counted(unsigned.length, "block")} from height ${first.height} on, since ${since}, not signed by an operator yet`,
      ),
      renderTable(["HEIGHT", "TIME", "SHIFT", "REASON"], rows, paint).trimEnd(),
    );
  }
  if (waiting.length > 0) {
    const rows = waiting.map(({ statement, kind, sinceMs }): readonly Cell[] => [
      shiftId(statement),
      timeOf(sinceMs),
      kind,
      describeShift(statement.transitions),
      statement.reason,
    ]);
    lines.push(
      paint("yellow", `${counted(waiting.length, "shift")} not made before an operator approves`),
      renderTable(["ID", "SINCE", "DECISION", "SHIFT", "REASON"], rows, paint).trimEnd(),
    );
  }
  if (unsigned.length === 0 && waiting.length === 0) lines.push("nothing waits for an operator");
  return `${lines.join("\n")}\n`;
}

/** `revoada chain pending`. */
export const chainPendingCommand: CommandSpec = {
  path: ["chain", "pending"],
  summary: "list the blocks and role changes that need an operator's signature",
  details: [
    "The chain is verified first. With --out, a signing request is also written, which you can review and sign",
    "offline with revoada chain cosign --request FILE.",
  ],
  flags: [
    { name: "out", value: "FILE", summary: "write the request for a signature to a file", completes: "file" },
    clusterFlag,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada chain pending", meaning: "before chain cosign" },
    { command: "revoada chain pending --out request", meaning: "to sign it elsewhere" },
  ],
  run: onNode(async (invocation, node) => {
    const { request, reviewed, dropped } = await fetchRequest(node, expectedCluster(invocation));
    const out = invocation.value("out");
    if (out !== undefined) await writeOutput(invocation, out, encodeRequest(request));
    const written = out === undefined ? "" : `written to ${out}: sign it with revoada chain cosign --request ${out}\n`;
    show(
      invocation,
      reportOf(reviewed, dropped),
      (paint) => renderPending(reviewed, paint) + renderDropped(dropped, paint) + written,
    );
  }),
};

/** The changes selected for approval. Throws `CLI_INVALID_VALUE` for an unknown id. */
function chosen(invocation: Invocation, { waiting }: ReviewedRequest): readonly WaitingShift[] {
  if (invocation.has("head-only")) return [];
  const ids = invocation.values("shift");
  for (const id of ids)
    if (!waiting.some(({ statement }) => shiftId(statement) === id))
      throw new CliValueError(`--shift: no shift ${JSON.stringify(id)} waits`);
  return ids.length === 0 ? waiting : waiting.filter(({ statement }) => ids.includes(shiftId(statement)));
}

function showOutcomes(invocation: Invocation, outcomes: readonly SignedOutcome[]): number {
  show(invocation, { outcomes }, (paint) => {
    if (outcomes.length === 0) return "nothing waits for an operator\n";
    const lines = outcomes.map(({ what, committed, generation, why }) => {
      const after = generation === undefined ? "" : `; the formation is at generation ${generation}`;
      return committed ? `signed: ${what}${after}` : `${paint("red", "not committed")}: ${what}: ${why ?? ""}`;
    });
    return `${lines.join("\n")}\n`;
  });
  return outcomes.every(({ committed }) => committed) ? exitCodes.ok : exitCodes.failed;
}

async function signFile(
  invocation: Invocation,
  attestor: ApprovalAttestor,
  file: string,
  out: string,
): Promise<number> {
  const request = decodeRequest(await readInput(invocation, file, maxRequestBytes), file);
  const reviewed = reviewRequest(request, expectedCluster(invocation));
  const answer = signRequest(reviewed, attestor, chosen(invocation, reviewed));
  await writeOutput(invocation, out, encodeAnswer(answer));
  const signed = { head: answer.cosignature !== undefined, shifts: answer.approvals.length, file: out };
  show(
    invocation,
    { ...signed, request: reportOf(reviewed) },
    (paint) =>
      `${renderPending(reviewed, paint)}signed to ${out}: bring it to a node with revoada chain cosign --in ${out}\n`,
  );
  return exitCodes.ok;
}

async function cosign(invocation: Invocation): Promise<number> {
  const [key, request, out, given] = ["key", "request", "out", "in"].map((flag) => invocation.value(flag));
  if (given !== undefined) {
    if (key !== undefined || request !== undefined || out !== undefined)
      throw new CliValueError("--in cannot be combined with --key, --request or --out");
    const answer = decodeAnswer(await readInput(invocation, given, maxAnswerBytes), given);
    return withNode(invocation, async (node) => showOutcomes(invocation, await submitAnswer(node, answer)));
  }
  if (key === undefined)
    throw new CliUsageError(
      "CLI_MISSING_FLAG",
      "chain cosign needs --key FILE, or --in FILE with what was signed elsewhere",
    );
  if ((request === undefined) !== (out === undefined))
    throw new CliUsageError("CLI_MISSING_FLAG", "--request FILE and --out FILE go together");
  const attestor = await operatorAttestor(resolve(invocation.io.workingDirectory, key));
  if (request !== undefined && out !== undefined) return signFile(invocation, attestor, request, out);
  return withNode(invocation, async (node) => {
    const { reviewed } = await fetchRequest(node, expectedCluster(invocation));
    return showOutcomes(invocation, await signOff(node, attestor, reviewed, chosen(invocation, reviewed)));
  });
}

/** `revoada chain cosign`. */
export const chainCosignCommand: CommandSpec = {
  path: ["chain", "cosign"],
  summary: "sign the sealed chain and approve pending role changes as an operator",
  details: [
    "The chain is verified before it is signed. To keep the key offline, sign with --request and --out, then",
    "submit the signatures with --in. An approval is valid for one chain head: if another change commits",
    "first, sign again. Review revoada chain pending before signing.",
  ],
  flags: [
    { name: "key", value: "FILE", summary: "the operator's key", completes: "file" },
    { name: "shift", value: "ID", summary: "approve only this change; repeatable", repeatable: true },
    { name: "head-only", summary: "sign the chain without approving any change" },
    { name: "request", value: "FILE", summary: "sign a request written by chain pending --out", completes: "file" },
    { name: "out", value: "FILE", summary: "with --request: the output file for the signatures", completes: "file" },
    { name: "in", value: "FILE", summary: "submit signatures that were made offline", completes: "file" },
    clusterFlag,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada chain cosign --key ~/operator.key", meaning: "the head and all pending changes" },
    {
      command: "revoada chain cosign --key operator.key --request request --out answer --cluster 9f2c…",
      meaning: "on an offline machine",
    },
    { command: "revoada chain cosign --in answer", meaning: "submit the result on a node" },
  ],
  run: cosign,
};
