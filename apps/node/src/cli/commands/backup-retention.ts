/** Lower `--keep` counts delete backups, if only after the next one. */
import type { BackupRetention } from "@revoada/backup/internal";
import { unlessCode } from "@revoada/utils";
import { callBackups } from "../backup-client.ts";
import { timeText } from "../backup-report.ts";
import type { Invocation } from "../command.ts";
import { confirmLoss, hasConsent } from "../losses.ts";
import { withNode } from "./common.ts";

/** Asks if the given counts would end a backup that the present ones keep. */
export async function confirmRetention(
  invocation: Invocation,
  counts: readonly (readonly [keyof BackupRetention, number | undefined])[],
): Promise<void> {
  const given = counts.flatMap(([rule, count]) => (count === undefined ? [] : [[rule, count] as const]));
  if (given.length === 0 || hasConsent(invocation)) return;
  const { keep: before } = (await callBackups(invocation, "status")).settings ?? {};
  if (before === undefined || given.every(([rule, count]) => count >= before[rule])) return;
  const all = await callBackups(invocation, "list").catch(unlessCode("BACKUP_NO_REPOSITORY", "BACKUP_FAILED"));
  // Then it is a new one, or the command fails anyway.
  if (all === undefined && invocation.has("repository")) return;
  const { cluster } = await withNode(invocation, (node) => node.status());
  const { expiringSooner } = await import("@revoada/backup/internal");
  const own = all?.filter((one) => one.cluster === cluster);
  const expiring = own && expiringSooner(own, before, { ...before, ...Object.fromEntries(given) }, Date.now());
  const losses = expiring?.map(({ id, startedMs }) => ({ what: `backup ${id} of ${timeText(startedMs)}` })) ?? [
    { what: "older backups, which cannot be listed now" },
  ];
  const notes = losses.length === 0 ? [] : ["one that has the newest copy of a volume stays"];
  await confirmLoss(invocation, { heading: "after the next backup, this deletes", losses, notes }, "Keep fewer?");
}
