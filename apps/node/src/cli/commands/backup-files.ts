/** `revoada backup files` and `fetch`. */
import { posix } from "node:path";
import type { FileSource } from "@revoada/backup/internal";
import { CliValueError } from "../../errors.ts";
import { readBackupFiles, repositoryFlags } from "../backup-client.ts";
import { timeText } from "../backup-report.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import {
  fetchArguments,
  fetchDetails,
  fetchFiles,
  fetchFlags,
  listArguments,
  listDetails,
  listFiles,
  listFlags,
  type OldFiles,
} from "../old-files.ts";
import { oneLine } from "../output.ts";
import { pathFlag, pathOf } from "./backup-path.ts";
import { parseClaim } from "./claim-argument.ts";
import { clientFlags, namespaceFlag, outputOf } from "./common.ts";

const claimFlags: readonly FlagSpec[] = [
  { name: "claim", value: "NAME", summary: "the PersistentVolumeClaim that had the files" },
  { ...namespaceFlag, summary: "the namespace of the claim" },
  pathFlag,
];

function filesOf(invocation: Invocation): OldFiles {
  const [id = ""] = invocation.arguments;
  const given = invocation.value("claim");
  const path = pathOf(invocation);
  if ((given ?? path) === undefined) throw new CliValueError("name the claim with --claim NAME, or a path with --path");
  // What is fetched as a whole gets this name.
  const claim =
    path === undefined ? parseClaim(invocation, given ?? "") : { namespace: "", name: posix.basename(path) };
  const subject = path === undefined ? { claim } : { hostPath: path };
  let backup: FileSource = { id, startedMs: 0, notes: [] };
  return {
    claim,
    origin: () => ({ text: `backup ${backup.id} of ${timeText(backup.startedMs)}`, facts: { ...subject, backup } }),
    async *read(order) {
      const wanted = { ...order, id, claim: path ?? `${claim.namespace}/${claim.name}` };
      for await (const answer of readBackupFiles(invocation, wanted)) {
        if ("bytes" in answer) yield answer.bytes;
        if (!("source" in answer)) continue;
        backup = answer.source;
        if (outputOf(invocation) !== undefined) continue;
        for (const note of backup.notes) invocation.io.stderr.write(`${oneLine(note)}\n`);
      }
    },
  };
}

export const backupFileCommands: readonly CommandSpec[] = [
  {
    path: ["backup", "files"],
    summary: "list the files that a backup has of a claim or a path",
    details: ["BACKUP is an id or latest.", ...listDetails],
    arguments: [{ name: "BACKUP", required: true }, ...listArguments],
    flags: [...claimFlags, ...listFlags, ...repositoryFlags, ...clientFlags],
    examples: [{ command: "revoada backup files latest --claim shop/data uploads", meaning: "one directory" }],
    run: (invocation) => listFiles(invocation, filesOf(invocation)),
  },
  {
    path: ["backup", "fetch"],
    summary: "copy a file or a directory of a claim or a path out of a backup",
    details: ["BACKUP is an id or latest.", ...fetchDetails],
    arguments: [{ name: "BACKUP", required: true }, ...fetchArguments],
    flags: [...claimFlags, ...fetchFlags, ...repositoryFlags, ...clientFlags],
    examples: [
      { command: "revoada backup fetch latest --claim shop/data uploads/a.pdf .", meaning: "into this directory" },
    ],
    run: (invocation) => fetchFiles(invocation, filesOf(invocation)),
  },
];
