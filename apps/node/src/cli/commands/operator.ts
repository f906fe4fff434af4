import { resolve } from "node:path";
import { loadOrCreateIdentity } from "@revoada/attest-blake3";
import { isFabricError, type NodeId, type Transition } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { CliUsageError } from "../../errors.ts";
import { givenOperatorKey, operatorAttestor, publicFileOf } from "../../operator/keys.ts";
import { approveTransitions } from "../../operator/sign-off.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { writeOutput } from "../files.ts";
import { counted, outputFlag, renderTable } from "../output.ts";
import { clientFlags, onNode, show, withNode } from "./common.ts";
import { keyFlag } from "./operator-key.ts";

const createCommand: CommandSpec = {
  path: ["operator", "create"],
  summary: "create an operator key and its public key file, unless the key exists",
  details: [
    "The key approves role changes if the strategy requires operator signatures. Nodes need only the public key: keep the private",
    "key off the nodes, and enrol a spare. The file is not encrypted, and only its owner can read it.",
  ],
  arguments: [{ name: "FILE", required: true, completes: "file" }],
  flags: [outputFlag],
  examples: [{ command: "revoada operator create operator.key", meaning: "operator.key and operator.key.pub" }],
  run: async (invocation) => {
    const [file = ""] = invocation.arguments;
    const { identity, created } = await loadOrCreateIdentity(resolve(invocation.io.workingDirectory, file));
    await writeOutput(invocation, publicFileOf(file), Buffer.from(`${identity.id}\n`));
    show(invocation, { key: identity.id, created, file, publicFile: publicFileOf(file) }, () => `${identity.id}\n`);
  },
};

const listCommand: CommandSpec = {
  path: ["operator", "list"],
  summary: "list the active operator keys and how much of the chain they have signed",
  flags: clientFlags,
  examples: [{ command: "revoada operator list", meaning: "the active keys" }],
  run: onNode(async (invocation, node) => {
    const report = await node.operators();
    show(invocation, report, (paint) => {
      if (report.keys.length === 0) return "the cluster was founded without operator keys\n";
      const { sealedHeight, signedHeight } = report;
      const rows = report.keys.map(({ key, since }) => [key, since === 0 ? "genesis" : `height ${since}`]);
      const head = `sealed by voters up to ${sealedHeight}, signed by an operator up to ${Math.min(signedHeight, sealedHeight)}`;
      return `${paint("dim", head)}\n${renderTable(["KEY", "SINCE"], rows, paint)}`;
    });
  }),
};

const keyArgument = { name: "KEY|FILE", required: true, completes: "file" } as const;

/** Submits a change of operator keys, and approves it if `--key` is given. */
async function change(
  invocation: Invocation,
  verb: "enrol" | "revoke",
  key: NodeId,
  transitions: readonly Transition[],
): Promise<void> {
  const { io } = invocation;
  const signer = invocation.value("key");
  return withNode(invocation, async (node) => {
    if (signer === undefined) {
      // A pending order counts as success.
      await node.orderKey(verb, key).catch((error: unknown) => {
        if (!isFabricError(error, "CLUSTER_AWAITS_OPERATOR")) throw error;
      });
      show(invocation, { key, waits: true }, () => `${verb} ${shortId(key)}: it waits for revoada chain cosign\n`);
      return;
    }
    const attestor = await operatorAttestor(resolve(io.workingDirectory, signer));
    const what = transitions.map((step) => `${step.verb} ${shortId(step.node)}`).join(", ");
    const done = await approveTransitions(node, attestor, transitions, `an operator: ${what}`);
    show(invocation, { key, waits: false, ...done }, () => {
      const more =
        done.vouchedFor === 0 ? "" : `; it vouches, too, for ${counted(done.vouchedFor, "block")} not signed before`;
      return `${what}: the formation is at generation ${done.generation}${more}\n`;
    });
  });
}

function changeCommand(verb: "enrol" | "revoke", summary: string, details: readonly string[]): CommandSpec {
  return {
    path: ["operator", verb],
    summary,
    details,
    arguments: [keyArgument],
    flags: [keyFlag, ...clientFlags],
    examples: [
      { command: `revoada operator ${verb} second.key.pub --key operator.key`, meaning: "approved immediately" },
    ],
    run: async (invocation) => {
      const key = await givenOperatorKey(invocation.arguments[0] ?? "", invocation.io.workingDirectory);
      return change(invocation, verb, key, [{ verb, node: key }]);
    },
  };
}

const enrolCommand: CommandSpec = changeCommand("enrol", "add an operator key", [
  "Give the public key as 64 hex characters or as a file. If you give a private key file, only its public key is used.",
]);

const revokeCommand: CommandSpec = changeCommand(
  "revoke",
  "revoke an operator key permanently; the last key cannot be revoked",
  ["Its earlier signatures stay valid. It cannot be enrolled again."],
);

const rotateCommand: CommandSpec = {
  path: ["operator", "rotate"],
  summary: "replace an operator key in one step",
  arguments: [keyArgument],
  flags: [{ ...keyFlag, summary: "the operator key to replace" }, ...clientFlags],
  examples: [{ command: "revoada operator rotate next.key.pub --key operator.key", meaning: "revokes operator.key" }],
  run: async (invocation) => {
    const { io } = invocation;
    const signer = invocation.value("key");
    if (signer === undefined)
      throw new CliUsageError(
        "CLI_MISSING_FLAG",
        "operator rotate needs --key FILE: the old key must sign the new one",
      );
    const { identity } = await operatorAttestor(resolve(io.workingDirectory, signer));
    const key = await givenOperatorKey(invocation.arguments[0] ?? "", io.workingDirectory);
    return change(invocation, "enrol", key, [
      { verb: "enrol", node: key },
      { verb: "revoke", node: identity.id },
    ]);
  },
};

/** The commands of `revoada operator`. */
export const operatorCommands: readonly CommandSpec[] = [
  createCommand,
  listCommand,
  enrolCommand,
  rotateCommand,
  revokeCommand,
];
