import { createReadStream } from "node:fs";
import { access, constants } from "node:fs/promises";
import { resolve } from "node:path";
import { localSnapshots } from "@revoada/builtin-services/internal/client";
import { snapshotNotes } from "@revoada/builtin-services/internal/methods";
import { isFabricError } from "@revoada/fabric";
import { CliFileError } from "@revoada/host/internal/client";
import { formatAge, formatBytes, ignore } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import type { NodeClient } from "../../client.ts";
import { CliUsageError } from "../../errors.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { askLastBackups } from "../last-backups.ts";
import { confirmLoss, yesFlag } from "../losses.ts";
import { counted, oneLine, type Paint, renderTable } from "../output.ts";
import { checkApps, exitCodeAfter, renderOutcome, waitFlags, waitTimeoutOf } from "../restored-apps.ts";
import { renderGaps, snapshotGaps } from "../snapshot-gaps.ts";
import { clientFlags, daemonDirectoryOf, onNode, show } from "./common.ts";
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
    await noteOnSecrets(invocation, node);
  }),
};

/** `revoada snapshot list`. */
export const snapshotListCommand: CommandSpec = {
  path: ["snapshot", "list"],
  summary: "list the snapshots that this node has saved by itself",
  details: [
    "The daemon need not run. To start anew from one after the cluster's state was lost: revoada reset --keep-content --data-dir DATA_DIR, then found",
    "a cluster as before, then revoada encryption import DATA_DIR/encryption.key.before-reset-TIME, and revoada snapshot restore FILE.",
  ],
  flags: clientFlags,
  examples: [{ command: "revoada snapshot list", meaning: "the newest first" }],
  async run(invocation) {
    const directory = daemonDirectoryOf(invocation);
    const snapshots = await localSnapshots(directory).catch((error: unknown) => {
      throw new CliFileError("read", directory, error);
    });
    const rows = snapshots.map(({ savedMs, cluster, revision, bytes, path }) => {
      return [formatAge(savedMs, Date.now()), cluster, String(revision), formatBytes(bytes), path];
    });
    show(invocation, { snapshots }, (paint) =>
      rows.length === 0
        ? `${directory} has no snapshots; a voter saves its first a minute after it starts\n`
        : renderTable(["AGE", "CLUSTER", "REVISION", "SIZE", "FILE"], rows, paint),
    );
  },
};

async function confirmRestore(invocation: Invocation, node: NodeClient, file: string): Promise<void> {
  await access(resolve(invocation.io.workingDirectory, file), constants.R_OK).catch((error: unknown) => {
    throw new CliFileError("read", file, error);
  });
  const { whole, volumes } = await askLastBackups(invocation, node);
  const claims = volumes.flatMap(({ claim, backup }) =>
    claim ? { what: `the claim ${claim.namespace}/${claim.name}, if the snapshot lacks it`, backup } : [],
  );
  const losses = [{ what: "all present resources of the cluster", backup: whole }, ...claims];
  const notes = ["to keep the resources, first run: revoada snapshot save FILE"];
  await confirmLoss(invocation, { heading: "this loses", losses, notes }, `Replace them with ${file}?`);
}

/** `revoada snapshot restore`. */
export const snapshotRestoreCommand: CommandSpec = {
  path: ["snapshot", "restore"],
  summary: "replace all resources with those in a snapshot",
  details: [
    "A corrupt file changes nothing. Watchers receive a reset. The cluster keeps its nodes and its address pool.",
    "Lists the volumes, images, files and keys that the snapshot refers to and does not hold, and whether this cluster has them.",
    "Then waits for the apps, and exits with 1 if one has started and does not answer. The resources are back in any case.",
  ],
  arguments: [fileArgument],
  flags: [yesFlag, ...waitFlags, ...clientFlags],
  examples: [{ command: "revoada snapshot restore backup.rvds", meaning: "as one new revision" }],
  run: onNode(async (invocation, node) => {
    const { io } = invocation;
    const [file = ""] = invocation.arguments;
    const timeoutMs = waitTimeoutOf(invocation);
    await confirmRestore(invocation, node, file);
    const chunks = createReadStream(resolve(io.workingDirectory, file)) as AsyncIterable<Uint8Array>;
    const revision = await node.face.restore(named(chunks, file), { signal: io.signal }).catch((error: unknown) => {
      if (!isFabricError(error, "CATALOG_SNAPSHOT_INVALID")) throw error;
      throw new CliUsageError(error.code, `${file}: ${error.message}`);
    });
    const notHeld = await snapshotGaps(node, io.signal);
    // The restore has succeeded, also if the daemon is too old to have notes.
    const notes = await snapshotNotes
      .call(node.control, undefined, { signal: io.signal })
      .catch(ignore("the note is optional", []));
    const renderNotes = (paint: Paint): string => notes.map((note) => `${paint("yellow", oneLine(note))}\n`).join("");
    const checked = await checkApps(invocation, timeoutMs, () => true);
    const done = `${checked.outcome === "restored" ? "restored" : "the resources are back"} as revision ${revision}\n`;
    show(invocation, { file, revision, notHeld, notes, ...checked }, (paint) =>
      [done, renderNotes(paint), renderGaps(notHeld, paint), renderOutcome(checked, paint)].join(""),
    );
    const missing = notHeld.filter(({ state }) => state === "missing").length;
    if (missing > 0)
      io.stderr.write(`warning: this cluster lacks ${counted(missing, "item")} that the resources refer to\n`);
    return exitCodeAfter(invocation, checked);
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
