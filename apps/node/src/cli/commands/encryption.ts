import type { EncryptionReport } from "@revoada/access";
import { encryptionStatus, importEncryptionKeys, rotateEncryptionKey } from "@revoada/host/internal/methods";
import type { Command } from "@revoada/service-kit";
import { ignore } from "@revoada/utils";
import type { NodeClient } from "../../client.ts";
import { textOf } from "../../config/text-file.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { readInput } from "../files.ts";
import { clientFlags, show, withNode } from "./common.ts";

const maxKeyFileBytes = 65_536;
const timeoutMs = 600_000;

function render({ keyIds, holders, encrypted, plaintext, unreadable }: EncryptionReport): string {
  const [primary, ...older] = keyIds;
  return [
    `primary key  ${primary ?? "none yet; it is created on first use"}`,
    `older keys   ${older.join(", ") || "none"}`,
    `held by      ${holders.join(", ") || "no live node"}`,
    `encrypted    ${encrypted}`,
    `plaintext    ${plaintext}${plaintext > 0 ? " (revoada encryption rotate encrypts them)" : ""}`,
    `unreadable   ${unreadable.length}${unreadable.length > 0 ? " (import their key file, or delete them)" : ""}`,
    ...unreadable.map((name) => `  ${name}`),
    "",
  ].join("\n");
}

function report<Input>(invocation: Invocation, command: Command<Input, EncryptionReport>, input: Input): Promise<void> {
  return withNode(invocation, async ({ control }) => {
    const result = await command.call(control, input, { signal: invocation.io.signal, timeoutMs });
    show(invocation, result, () => render(result));
  });
}

/** Tells the user when a snapshot needs a key file. Best effort: the snapshot command has already succeeded. */
export async function noteOnSecrets({ io }: Invocation, node: NodeClient): Promise<void> {
  const status = await encryptionStatus
    .call(node.control, undefined, { signal: io.signal })
    .catch(ignore("the note is optional"));
  if (status !== undefined && status.encrypted > 0)
    io.stderr.write("note: Secrets are encrypted; another cluster needs a master's encryption.key to read them\n");
}

/** `revoada encryption status`, `rotate` and `import`. */
export const encryptionCommands: readonly CommandSpec[] = [
  {
    path: ["encryption", "status"],
    summary: "show the keys that encrypt Secrets, and which nodes hold them",
    details: [
      "Each master, and each replica that may become one, keeps the keys in DATA_DIR/encryption.key. Back that file up: snapshots are restored elsewhere with it.",
    ],
    flags: clientFlags,
    examples: [{ command: "revoada encryption status", meaning: "also lists Secrets that cannot be decrypted" }],
    run: (invocation) => report(invocation, encryptionStatus, undefined),
  },
  {
    path: ["encryption", "rotate"],
    summary: "create a new key and re-encrypt all Secrets with it",
    details: ["Run it on a master. Older keys are kept for older snapshots. Back up encryption.key again afterwards."],
    flags: clientFlags,
    examples: [{ command: "revoada encryption rotate", meaning: "after an upgrade, or after retiring a master" }],
    run: (invocation) => report(invocation, rotateEncryptionKey, undefined),
  },
  {
    path: ["encryption", "import"],
    summary: "add the keys of a saved encryption.key, to read the Secrets of a restored snapshot",
    details: ["Run it on a master, before or after the restore."],
    arguments: [{ name: "FILE", required: true, completes: "file" }],
    flags: clientFlags,
    examples: [
      {
        command: "revoada encryption import encryption.key",
        meaning: "the key file of the cluster that saved the snapshot",
      },
    ],
    async run(invocation) {
      const [file = ""] = invocation.arguments;
      const bytes = await readInput(invocation, file, maxKeyFileBytes);
      return report(invocation, importEncryptionKeys, textOf(bytes, file));
    },
  },
];
