/** Decides which piece to request from which source. */
import type { Source } from "./source.ts";

/** Stands for the hash tree, which is fetched before the pieces and which every holder has. */
export const treePiece = -1;

/** How long a source in the same zone may take to answer before other zones are used. */
const nearWaitMs = 250;
/** A node that this one was referred to has one patience to answer, and this many to get the piece, within a limit. */
const referralPatiences = 6;
const maxReferralMs = 30_000;

/** The state of a download that a choice depends on. */
export interface Round {
  readonly sources: readonly Source[];
  readonly nowMs: number;
  /** How long a peer may take before another one is preferred. */
  readonly patienceMs: number;
}

/** The sources that can take a transfer now: fast before slow, near before far, partial before complete, idle before busy. */
export function rankSources({ sources, nowMs }: Round): Source[] {
  const cost = ({ isSlow, isNear, status, transfers }: Source): number =>
    (isSlow ? 1000 : 0) + (isNear ? 0 : 100) + (status?.state === "complete" ? 10 : 0) + transfers;
  return sources.filter((source) => source.hasCapacity(nowMs)).sort((a, b) => cost(a) - cost(b));
}

export function holds(source: Source, piece: number): boolean {
  return source.isHolder && (piece === treePiece || source.status?.has(piece) === true);
}

/** True if the piece should be requested from this source rather than left to a better one. */
export function shouldRequest(source: Source, piece: number, { sources, nowMs, patienceMs }: Round): boolean {
  if (!holds(source, piece)) return false;
  const referral = source.referrals.get(piece);
  const isAlternative = (other: Source): boolean =>
    other !== source && !other.isSlow && (other.isNear || !source.isNear || source.isSlow);
  const isBetter = (other: Source): boolean => {
    if (!isAlternative(other)) return false;
    if (other.isNear && !source.isNear)
      return holds(other, piece) || (other.isUntried && nowMs - other.askedMs < nearWaitMs);
    return (source.isSlow || referral !== undefined) && holds(other, piece) && !other.referrals.has(piece);
  };
  if (sources.some(isBetter)) return false;
  if (referral === undefined) return true;
  const mayGetPiece = (other: Source): boolean => {
    if (other.isAsking && nowMs - other.askedMs >= patienceMs) return false;
    return isAlternative(other) && (other.isUntried || (other.isHolder && other.status?.fetching === true));
  };
  // A referral may lead to another one, so the latest counts.
  return !sources.some(({ referrals }) => {
    const { atMs = -Infinity, to = [] } = referrals.get(piece) ?? {};
    return nowMs - atMs < Math.min(referralPatiences * patienceMs, maxReferralMs) && to.some(mayGetPiece);
  });
}
