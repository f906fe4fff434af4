/** What `leave` and `node remove` say before they act. */
import type { LostVolume, RemovalPlan } from "@revoada/builtin-services/internal/client";
import { shellWord } from "@revoada/utils";
import type { Destruction } from "./losses.ts";
import { oneLine } from "./output.ts";

/** The volumes and paths that go with a machine. `isAlive`: they can still be saved. */
export function lostWith(machine: string, volumes: readonly LostVolume[], isAlive: boolean): Destruction {
  const claims = volumes.flatMap(({ claim }) => (claim ? `${claim.namespace}/${claim.name}` : []));
  const move = `to keep them, first run on a master: revoada volume move ${claims.join(" ")} --to NODE`;
  return {
    heading: `this is lost with ${machine}`,
    losses: volumes.map(({ claim, volume, isPath, backup }) => ({
      what: claim ? `${claim.namespace}/${claim.name}` : isPath ? volume : `${volume} (its claim was deleted)`,
      backup,
    })),
    notes: isAlive && claims.length > 0 ? [move] : [],
  };
}

/** For a daemon that cannot tell. */
export function unknownLoss(machine: string): Destruction {
  return { heading: `this is lost with ${machine}`, losses: [{ what: "any volume on it", backup: "unknown" }] };
}

export function lostByRemoval(machine: string, plan: RemovalPlan, isGone: boolean): Destruction {
  const { volumes, isAlive, attached, copied = [], barePods, noQuorum } = plan;
  const { heading, losses, notes: ofVolumes = [] } = lostWith(machine, volumes, isAlive);
  const notes = [...ofVolumes];
  if (attached.length > 0)
    notes.push(
      `${isGone ? "these volumes are detached from it" : "it has these volumes attached"}: ${attached.join(", ")}`,
    );
  for (const claim of copied) {
    const remedy = isAlive
      ? `to keep them, first run: revoada volume move ${claim} --to NODE`
      : `if its pod waits, run: revoada volume failover ${claim}`;
    notes.push(`${claim} has a standby copy, which may lack its last writes; ${remedy}`);
  }
  if (barePods.length > 0) notes.push(`these pods have no controller, and are deleted: ${barePods.join(", ")}`);
  if (noQuorum !== undefined) notes.push(`warning: a removal needs a quorum. ${noQuorum}`);
  const lastWrites = copied.map((claim) => ({ what: `the writes to ${claim} that no standby has` }));
  const fencing = isGone ? [{ what: "whatever its programs write, if it still runs" }] : [];
  return { heading, losses: [...losses, ...lastWrites, ...fencing], notes };
}

/** What brings back the programs that had their data on a removed machine. */
export function restoreText(volumes: readonly LostVolume[]): string {
  const lines = volumes.flatMap(({ claim, volume, isPath, backup }) => {
    if (isPath && typeof backup === "object") {
      const flags = `--path ${shellWord(volume)} --node ${volume.split(":")[0]}=NODE`;
      return `${oneLine(`to restore ${volume}, run: revoada backup restore ${backup.id} ${flags}`)}\n`;
    }
    if (claim === undefined) return [];
    const { namespace, name } = claim;
    if (backup === "none")
      return `to give ${namespace}/${name} up, run: revoada delete pvc ${name} --namespace ${namespace}\n`;
    const id = backup === "unknown" ? "latest" : backup.id;
    return `to restore ${namespace}/${name}, run: revoada backup restore ${id} --claim ${name} --namespace ${namespace} --replace\n`;
  });
  return lines.join("");
}
