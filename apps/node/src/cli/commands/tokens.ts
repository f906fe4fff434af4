import type { TokenLine } from "@revoada/host/internal/client";
import type { CommandSpec } from "../command.ts";
import { renderTable, type Cell } from "../output.ts";
import { clientFlags, durationFlag, numberFlag, onNode, show } from "./common.ts";

const createCommand: CommandSpec = {
  path: ["token", "create"],
  printsSecrets: true,
  summary: "create a join token",
  details: [
    "The secret is shown once; the cluster stores only its public key. A node that joins with a worker or observer token",
    "never votes and never becomes a master. It is restricted: it changes only its own Node and the status of its own pods.",
  ],
  flags: [
    { name: "ttl", value: "DURATION", summary: "how long it is valid (default: 1h)" },
    { name: "uses", value: "N", summary: "how many nodes may join with it (default: 64)" },
    {
      name: "role",
      value: "ROLE",
      summary: "the highest role allowed: master (default), or worker or observer, which never vote",
      choices: ["master", "worker", "observer"],
    },
    { name: "full-rights", summary: "do not restrict such a node: it may read and change all resources" },
    { name: "label", value: "TEXT", summary: "a label for token list, at most 64 characters" },
    ...clientFlags,
  ],
  examples: [
    { command: "revoada token create --ttl 24h --uses 1", meaning: "for one node, within a day" },
    {
      command: "revoada token create --role worker --uses 20",
      meaning: "for 20 workers",
    },
    { command: "revoada token create --label rack-7", meaning: "with a label" },
  ],
  run: onNode(async (invocation, node) => {
    const ttlMs = durationFlag(invocation, "ttl");
    const uses = numberFlag(invocation, "uses", { least: 1, most: 1_000_000 });
    const label = invocation.value("label");
    const role = invocation.value("role");
    const token = await node.createToken({
      ...(ttlMs === undefined ? {} : { ttlMs }),
      ...(uses === undefined ? {} : { uses }),
      ...(label === undefined ? {} : { label }),
      ...(role === undefined ? {} : { role }),
      ...(invocation.has("full-rights") ? { fullRights: true } : {}),
    });
    show(invocation, { token }, () => `${token}\n`);
  }),
};

function rowOf(token: TokenLine): readonly Cell[] {
  return [
    token.id,
    token.state === "good" ? { text: token.state, style: "green" } : { text: token.state, style: "yellow" },
    String(token.usesLeft),
    new Date(token.expiresMs).toISOString(),
    token.fullRights === true ? `${token.role}, full rights` : token.role,
    token.label ?? "-",
  ];
}

const listCommand: CommandSpec = {
  path: ["token", "list"],
  summary: "list join tokens, without their secrets",
  flags: clientFlags,
  examples: [{ command: "revoada token list", meaning: "ids, remaining uses and labels" }],
  run: onNode(async (invocation, node) => {
    const tokens = await node.tokens();
    show(invocation, { tokens }, (paint) =>
      tokens.length === 0
        ? "no tokens: revoada token create makes one\n"
        : renderTable(["ID", "STATE", "USES LEFT", "EXPIRES", "ROLE", "LABEL"], tokens.map(rowOf), paint),
    );
  }),
};

const revokeCommand: CommandSpec = {
  path: ["token", "revoke"],
  summary: "revoke a join token; nodes that joined with it stay",
  arguments: [{ name: "ID", required: true }],
  flags: clientFlags,
  examples: [{ command: "revoada token revoke 4f1c9a20", meaning: "by id or unique id prefix" }],
  run: onNode(async (invocation, node) => {
    const [id = ""] = invocation.arguments;
    const { revoked } = await node.revokeToken(id);
    show(invocation, { revoked }, () => `token ${revoked} is revoked\n`);
  }),
};

/** The commands of `revoada token`. */
export const tokenCommands: readonly CommandSpec[] = [createCommand, listCommand, revokeCommand];
