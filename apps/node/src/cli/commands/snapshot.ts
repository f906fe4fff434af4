import { createReadStream } from "node:fs";
import { resolve } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { writeDurably } from "@revoada/fabric/node";
import { CliFileError } from "@revoada/host/client";
import { CliUsageError } from "../../errors.ts";
import type { CommandSpec } from "../command.ts";
import { clientFlags, onNode, show } from "./common.ts";
import { noteOnSecrets } from "./encryption.ts";

const fileArgument = { name: "FILE", required: true, completes: "file" } as const;

/** `revoada snapshot save`. */
export const snapshotSaveCommand: CommandSpec = {
  path: ["snapshot", "save"],
  summary: "save all resources to a file",
  details: ["The file is written atomically, and only its owner can read it."],
  arguments: [fileArgument],
  flags: clientFlags,
  examples: [{ command: "revoada snapshot save backup.rvds", meaning: "all resources at one revision" }],
  run: onNode(async (invocation, node) => {
    const { io } = invocation;
    const [file = ""] = invocation.arguments;
    let bytes = 0;
    const count = async function* (): AsyncIterable<Uint8Array> {
      for await (const chunk of node.face.snapshot({ signal: io.signal })) {
        bytes += chunk.length;
        yield chunk;
      }
    };
    await writeDurably(resolve(io.workingDirectory, file), count(), { mode: 0o600 }).catch((error: unknown) => {
      throw isSystemError(error) ? new CliFileError("write", file, error) : error;
    });
    show(invocation, { file, bytes }, () => `${bytes} bytes saved to ${file}\n`);
    await noteOnSecrets(invocation, node, "saved");
  }),
};

/** `revoada snapshot restore`. */
export const snapshotRestoreCommand: CommandSpec = {
  path: ["snapshot", "restore"],
  summary: "replace all resources with those in a snapshot",
  details: ["A corrupt file changes nothing. Watchers receive a reset."],
  arguments: [fileArgument],
  flags: clientFlags,
  examples: [{ command: "revoada snapshot restore backup.rvds", meaning: "as one new revision" }],
  run: onNode(async (invocation, node) => {
    const { io } = invocation;
    const [file = ""] = invocation.arguments;
    const chunks = createReadStream(resolve(io.workingDirectory, file)) as AsyncIterable<Uint8Array>;
    const revision = await node.face.restore(named(chunks, file), { signal: io.signal }).catch((error: unknown) => {
      if (!isFabricError(error, "CATALOG_SNAPSHOT_INVALID")) throw error;
      throw new CliUsageError(error.code, `${file}: ${error.message}`);
    });
    show(invocation, { file, revision }, () => `restored as revision ${revision}\n`);
    await noteOnSecrets(invocation, node, "restored");
  }),
};

async function* named(chunks: AsyncIterable<Uint8Array>, file: string): AsyncIterable<Uint8Array> {
  try {
    yield* chunks;
  } catch (error) {
    throw new CliFileError("read", file, error);
  }
}

function isSystemError(error: unknown): boolean {
  return error instanceof Error && typeof (error as NodeJS.ErrnoException).syscall === "string";
}
