import { isAheadOf, type JobRun, type VolumeRecord } from "./record.ts";
import type { Report } from "./report.ts";

/** The longest wait for a standby that is away or behind. A reboot should not cause a full copy of every volume. */
export const lostAfterMs = 120_000;
/** The same for a node that is known to reboot. The run ends this wait sooner if it gives up on the node. */
export const rebootingLostAfterMs = 3_600_000;

/** A member of the cluster, as a place for one volume. */
export interface Member {
  readonly name: string;
  readonly zone: string;
  /** `away` turns into `lost` after longer than a reboot takes. */
  readonly standing: "alive" | "away" | "lost";
  /** `revoada reboot` has cordoned it. */
  readonly isRebooting?: boolean | undefined;
  /** It runs pods, and the class allows it. */
  readonly isEligible: boolean;
  /** The volume's pods could run on it if it were empty. */
  readonly fitsPods: boolean;
  /** An image of those pods whose architecture it cannot run. */
  readonly foreignImage?: string | undefined;
  /** It has another architecture than the primary, and has not shown yet that it can run the images. */
  readonly mayBeForeign?: boolean | undefined;
  /** Why they could not start on it now. Only a lasting obstacle costs a standby its place. */
  readonly obstacle?: { readonly reason: string; readonly isLasting: boolean } | undefined;
  /** It joined with a worker token. */
  readonly isRestricted: boolean;
  /** It has another volume of the same pods. */
  readonly hasCompanion: boolean;
  /** Probes find its path to the primary cut or lossy. */
  readonly hasBadPath?: boolean | undefined;
  /** It has lately failed as a standby of this primary. */
  readonly isAvoided?: boolean | undefined;
  /** The number of the primary's other volumes of which it has a copy. They would fail over together. */
  readonly load?: number | undefined;
  /** The number of standby volumes of which it is the primary. */
  readonly primaries: number;
  /** The number of other standby volumes that it holds in any role. */
  readonly volumes: number;
}

/** The Jobs of a claim's namespace. */
export interface Jobs {
  /** Their work is done, and they are not complete yet. */
  readonly ended: readonly JobRun[];
  /** For how long before the reports this leader has known of an end. */
  seenAgoMs(job: JobRun): number;
  exists(job: JobRun): boolean;
}

/** The pods on a primary that is away. */
export interface StrandedPods {
  /** The primary's session had not ended before the reports were made. */
  readonly hasSession: boolean;
  /** One may write after the session's end. */
  readonly mayRunOn: boolean;
  /** The node has recorded that one does so without a limit. */
  readonly isEndless: boolean;
  /** The controllers offer that to one, because they would never replace it. */
  readonly asksToStay: boolean;
  /** The template of one names the node. */
  readonly isPinned: boolean;
}

/** All that a decision about one volume rests on, beside its record. */
export interface Situation {
  readonly members: ReadonlyMap<string, Member>;
  /** Of the nodes that have answered. The primary is asked after the standbys, so none of them reports a snapshot that it does not know. */
  readonly reports: ReadonlyMap<string, Report>;
  /** The node that the controllers have granted the volume to. */
  readonly attachedTo: string | undefined;
  readonly hasPods: boolean;
  /** The primary's session had ended before the reports were made, and no pod that could outlast it is unaccounted for. */
  readonly hasSessionEnded: boolean;
  readonly sessionTtlMs: number;
  /** How long ago the primary last renewed its session. Undefined if that has ended, or was not renewed under this leader. */
  readonly renewedAgoMs: number | undefined;
  /** The primary is silent, and its pods may write for longer than `sessionTtlMs` after the last renewal. */
  readonly mayOutlastSession: boolean;
  /** All members know that pods stay with a volume whose failover needs consent. */
  readonly keepsPods: boolean;
  /** Present while the primary is not alive, if `keepsPods`. */
  readonly stranded?: StrandedPods | undefined;
  /** For how long this leader has seen the primary as not alive. */
  readonly primaryAwayMs: number;
  /** By standby, the age of its copy according to an earlier report. */
  readonly rememberedAgesMs: ReadonlyMap<string, number>;
  /** The standbys that are about to miss `maxLoss`, or have been behind for `lostAfterMs` and are not catching up. */
  readonly lagging: ReadonlySet<string>;
  /** The time after which another standby will lag, unless it gets a copy. */
  readonly overdueInMs?: number | undefined;
  /** Its standbys lag again and again. A surplus one then stays, or each time would cost a full copy. */
  readonly isUnsteady?: boolean | undefined;
  /** The nodes that were asked for a report in vain. */
  readonly silent?: ReadonlySet<string> | undefined;
  /** The standby whose copy moves to an emptier node. */
  readonly leaving?: string | undefined;
  /** The standby that should take over if several could. */
  readonly heir?: string | undefined;
  /** Changes after each restore of the catalog. */
  readonly epoch: number;
  /** Why its pods need an operator's consent for any loss. */
  readonly needsConsent: string | undefined;
  readonly jobs?: Jobs | undefined;
  readonly wallMs: number;
}

/** `damaged`: it answers, and lacks the data that the record says it has. */
export function primaryState(record: VolumeRecord, { reports }: Situation): "sound" | "damaged" | "silent" {
  const report = reports.get(record.primary);
  if (report === undefined) return "silent";
  if (report.refusal !== undefined) return "damaged";
  if (report.live === record.since) return isAheadOf(record, report.newest) ? "damaged" : "sound";
  if (record.origin === undefined) return "damaged";
  const { snapshot } = record.origin;
  return snapshot === undefined || report.snapshots.includes(snapshot) ? "sound" : "damaged";
}

export function isLost({ members }: Situation, node: string): boolean {
  return (members.get(node)?.standing ?? "lost") === "lost";
}

/** True if the node has answered, and has a pool or can make one. */
export function isWilling({ reports }: Situation, node: string): boolean {
  const report = reports.get(node);
  return report !== undefined && report.refusal === undefined;
}
