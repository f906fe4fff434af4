/** A restore that asks before it replaces anything. */
import type { BackupReport, RestoreOrder } from "@revoada/backup";
import { callBackups } from "./backup-client.ts";
import { renderReport } from "./backup-report.ts";
import type { Invocation } from "./command.ts";
import { outputOf, withNode } from "./commands/common.ts";
import { askLastBackups, backupOfClaim } from "./last-backups.ts";
import { confirmLoss, hasConsent, type Loss } from "./losses.ts";

/** A dry run without `replace` has such a note if the restore needs that. Masters of all releases write it. */
const needsReplace = (note: string): boolean => /(confirm with|which needs) --replace$/.test(note);

async function lossesOf(invocation: Invocation, order: RestoreOrder, preview: BackupReport): Promise<readonly Loss[]> {
  const { as, claim, namespace } = order;
  const backups = await withNode(invocation, (node) => askLastBackups(invocation, node));
  if (as !== undefined) return [{ what: `the earlier copy ${as}, with its data`, backup: backups.whole }];
  const present = backups.volumes.flatMap((one) => (one.claim ? `${one.claim.namespace}/${one.claim.name}` : []));
  // A path can have files although no app uses it now.
  const isPath = (name: string): boolean => name.includes(":/");
  const data = preview.volumes
    .filter(({ name }) => backups.whole === "unknown" || claim !== undefined || isPath(name) || present.includes(name))
    // A path can go to another node than the one that it is named after.
    .map(({ name, node }) => (isPath(name) ? node + name.slice(name.indexOf(":/")) : name))
    .map((name): Loss => ({ what: `the present data of ${name}`, backup: backupOfClaim(backups, name) }));
  if (claim !== undefined) return data;
  const what = `the present resources of ${namespace === undefined ? "the cluster" : `namespace ${namespace}`}`;
  return [{ what, backup: backups.whole }, ...data];
}

/** The cluster's refusal, or its preview, comes before the question. */
export async function restoreAfterAsking(invocation: Invocation, order: RestoreOrder): Promise<BackupReport> {
  if (!order.replace || order.dryRun || hasConsent(invocation)) return callBackups(invocation, "restore", order);
  const preview = await callBackups(invocation, "restore", { ...order, replace: false, dryRun: true });
  // The cluster refuses if there is something to replace by then.
  if (!preview.notes.some(needsReplace)) return callBackups(invocation, "restore", { ...order, replace: false });
  const notes = preview.notes.filter((note) => !needsReplace(note));
  const source = order.historyOf === undefined ? undefined : `point ${order.id}`;
  const text = renderReport("would restore", { ...preview, notes }, (_style, plain) => plain, source);
  const isForPeople = outputOf(invocation) === undefined;
  if (isForPeople) invocation.io.stderr.write(text);
  const losses = await lossesOf(invocation, order, preview);
  await confirmLoss(invocation, { heading: "this replaces", losses, notes: isForPeople ? [] : notes }, "Restore?");
  // Another backup may have become the latest during the question.
  return callBackups(invocation, "restore", { ...order, id: order.id === "latest" ? preview.id : order.id });
}
