/** What `leave` and `node remove` say before they act. */
import { formatSpan } from "@revoada/fabric/unstable/commands";
import type { LastBackup, LostVolume, RemovalPlan } from "@revoada/host/client";
import { FabricError } from "@revoada/fabric";
import { unlessAborted } from "@revoada/fabric/util";
import type { FlagSpec, Invocation } from "./command.ts";
import type { CliIo } from "./io.ts";

export const lossFlags: readonly FlagSpec[] = [
  { name: "dry-run", summary: "only say what would be lost" },
  { name: "yes", summary: "do not ask; without a terminal, the command never asks" },
];

function backupText(backup: LastBackup): string {
  if (backup === "none") return "NO BACKUP";
  if (backup === "unknown") return "last backup unknown; see revoada backup list on a master";
  return `last backup ${formatSpan(Math.max(0, Date.now() - backup.startedMs))} old (${backup.id})`;
}

/** Lists the volumes that go with a machine. `isAlive`: they can still be saved. */
export function volumesText(machine: string, volumes: readonly LostVolume[], isAlive: boolean): string {
  if (volumes.length === 0) return `${machine} has no local volumes\n`;
  const lines = volumes.map(({ claim, volume, backup }) => {
    const name = claim ? `${claim.namespace}/${claim.name}` : `${volume} (its claim was deleted)`;
    return `  ${name}: ${backupText(backup)}\n`;
  });
  const claims = volumes.flatMap(({ claim }) => (claim ? `${claim.namespace}/${claim.name}` : []));
  if (isAlive && claims.length > 0)
    lines.push(`to keep them, first run on a master: revoada volume move ${claims.join(" ")} --to NODE\n`);
  return `these volumes are lost with ${machine}:\n${lines.join("")}`;
}

export function planText(machine: string, plan: RemovalPlan, isGone: boolean): string {
  const { name, volumes, isAlive, attached, barePods, noQuorum } = plan;
  const lines = name === undefined || (volumes.length === 0 && !isGone) ? [] : [volumesText(machine, volumes, isAlive)];
  if (attached.length > 0)
    lines.push(
      `${isGone ? "these volumes are detached from it" : "it has these volumes attached"}: ${attached.join(", ")}\n`,
    );
  for (const claim of plan.copied ?? []) {
    const remedy = isAlive
      ? `to keep them, first run: revoada volume move ${claim} --to NODE`
      : `if its pod waits, run: revoada volume failover ${claim} --accept-loss`;
    lines.push(`${claim} has a standby copy, which may lack its last writes; ${remedy}\n`);
  }
  if (barePods.length > 0) lines.push(`these pods have no controller, and are deleted: ${barePods.join(", ")}\n`);
  if (noQuorum !== undefined) lines.push(`warning: a removal needs a quorum. ${noQuorum}\n`);
  return lines.join("");
}

/** What brings back the programs that had their data on a removed machine. */
export function restoreText(volumes: readonly LostVolume[]): string {
  const lines = volumes.flatMap(({ claim, backup }) => {
    if (claim === undefined) return [];
    const { namespace, name } = claim;
    if (backup === "none")
      return `to give ${namespace}/${name} up, run: revoada delete pvc ${name} --namespace ${namespace}\n`;
    const id = backup === "unknown" ? "latest" : backup.id;
    return `to restore ${namespace}/${name}, run: revoada backup restore ${id} --claim ${name} --namespace ${namespace} --replace\n`;
  });
  return lines.join("");
}

/** A terminal delivers a line at a time. */
async function readAnswer({ stdin }: CliIo): Promise<string> {
  for await (const line of stdin) return Buffer.from(line).toString().trim();
  return "";
}

/** Asks a person at a terminal. Scripts go on. */
export async function confirm(invocation: Invocation, question: string): Promise<void> {
  const { io } = invocation;
  if (invocation.has("yes") || io.terminal === undefined || !io.stderr.isTerminal) return;
  io.stderr.write(`${question} [y/N] `);
  const answer = await unlessAborted(readAnswer(io), io.signal).finally(io.closeStdin);
  if (!/^y(es)?$/i.test(answer)) throw new FabricError("NODE_NOT_CONFIRMED", "nothing was changed");
}
