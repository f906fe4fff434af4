import type { ListedBackup } from "@revoada/backup";
import { FabricError } from "@revoada/fabric";
import { callBackups, repositoryFlags } from "../backup-client.ts";
import { timeText } from "../backup-report.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { confirmLoss, hasConsent, yesFlag } from "../losses.ts";
import { clientFlags, show } from "./common.ts";

const nameOf = ({ id, startedMs }: Pick<ListedBackup, "id" | "startedMs">): string =>
  `backup ${id} of ${timeText(startedMs)}`;

async function confirmDeletion(invocation: Invocation): Promise<void> {
  const all = await callBackups(invocation, "list");
  const doomed = [...new Set(invocation.arguments)].map((id) => {
    const backup = all.find((one) => one.id === id);
    if (backup !== undefined) return backup;
    throw new FabricError("BACKUP_NOT_FOUND", `the repository has no backup ${id}; see revoada backup list`);
  });
  const losses = doomed.map((backup) => {
    const { newestOf = [] } = backup;
    return { what: nameOf(backup) + (newestOf.length === 0 ? "" : `, with the newest copy of ${newestOf.join(", ")}`) };
  });
  const isKept = (one: ListedBackup): boolean =>
    one.state === "whole" && !doomed.includes(one) && doomed.some(({ cluster }) => cluster === one.cluster);
  const last = all.findLast(isKept);
  const note = last === undefined ? "NO whole backup is left" : `the last whole one is then ${nameOf(last)}`;
  await confirmLoss(invocation, { heading: "this deletes", losses, notes: [note] }, "Delete?");
}

/** `revoada backup delete`. */
export const backupDeleteCommand: CommandSpec = {
  path: ["backup", "delete"],
  summary: "delete backups and free their space",
  arguments: [{ name: "BACKUP", required: true, repeatable: true }],
  flags: [
    { name: "force", summary: "also a volume's newest copy, the last whole backup, or another cluster's" },
    yesFlag,
    ...repositoryFlags,
    ...clientFlags,
  ],
  examples: [{ command: "revoada backup delete 3f9a61c2d0", meaning: "by its id in revoada backup list" }],
  async run(invocation) {
    if (!hasConsent(invocation)) await confirmDeletion(invocation);
    const order = { ids: invocation.arguments, force: invocation.has("force") };
    const deleted = await callBackups(invocation, "delete", order);
    show(invocation, { deleted }, () => deleted.map((backup) => `deleted ${nameOf(backup)}\n`).join(""));
  },
};
