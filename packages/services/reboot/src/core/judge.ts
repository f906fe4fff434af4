/** Whether a machine may reboot now, and what would be down meanwhile. */
import type { VolumeRecord } from "@revoada/standby/internal";
import type { Prediction } from "@revoada/what-if";
import type { Outage, OutageReason } from "@revoada/what-if/internal";

/** `what-if` is about a sudden loss. These things move without one when the machine helps, or no visitor misses them. */
const harmless: ReadonlySet<OutageReason> = new Set(["needs-consent", "shared-volume", "only-repository"]);

/** A quorum that other voters could keep. That of a single voter is lost in any case. */
export function quorumObstacle(name: string, { quorum, outages }: Prediction): string | undefined {
  const outage = outages.find(({ reason, causedBy }) => reason === "no-quorum" && causedBy === undefined);
  if (outage === undefined || quorum.voters.length === 1) return undefined;
  return `a reboot of ${name} would cost ${outage.subject}: ${outage.cause}`;
}

/** What is being done to a volume's data, if anything. */
function workOn({ move, pendingRollback, preparation, origin, isSearching }: VolumeRecord): string | undefined {
  if (pendingRollback !== undefined) return "is being rolled back";
  if (preparation?.isFilled === false) return "is being restored";
  if (move !== undefined) return "is being moved";
  return origin !== undefined || isSearching ? "is being set up" : undefined;
}

/** A machine that does not return must not take the only copy of a volume that should have two. */
export function volumeObstacle(name: string, record: VolumeRecord, alive: ReadonlySet<string>): string | undefined {
  const { primary, standbys, claim } = record;
  const isHolder = primary === name || standbys.some(({ node }) => node === name) || record.move?.to === name;
  if (!isHolder || record.isDeleted || record.isReplaced === true) return undefined;
  const subject = `the volume ${claim.namespace}/${claim.name}`;
  const work = workOn(record);
  if (work !== undefined) return `${subject} ${work}`;
  const whole = [primary, ...standbys.filter(({ snapshot }) => snapshot !== undefined).map(({ node }) => node)];
  // Without a standby, no other machine can hold it.
  if (standbys.length === 0 || whole.some((node) => node !== name && alive.has(node))) return undefined;
  return `${subject} has no whole copy but that on ${name}: see revoada volume ls`;
}

/** What stays down until the machine is back, each with its cause. */
export function downtimeOf({ outages, programs }: Prediction): readonly string[] {
  const isNoticed = ({ id, kind, reason }: Outage): boolean => {
    if (harmless.has(reason) || kind === "volume") return false;
    // A program without a pod, such as a CronJob, misses nothing yet.
    return kind !== "program" || programs.some((program) => program.id === id);
  };
  return outages.filter(isNoticed).map(({ subject, cause }) => `${subject}: ${cause}`);
}
