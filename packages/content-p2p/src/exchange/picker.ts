/** Decides which piece to request from which source. */
import type { Source } from "./source.ts";

/** Stands for the hash tree, which is fetched before the pieces and which every holder has. */
export const treePiece = -1;

/** How long a source in the same zone may take to answer before other zones are used. */
const nearWaitMs = 250;
/** How long a node that this one was referred to may take to answer, and to get the piece. */
const [referralAnswerMs, referralPieceMs] = [750, 5_000];

/** The sources that can take a transfer now: fast before slow, near before far, partial before complete, idle before busy. */
export function rankSources(sources: readonly Source[], nowMs: number): Source[] {
  const cost = ({ isSlow, isNear, status, transfers }: Source): number =>
    (isSlow ? 1000 : 0) + (isNear ? 0 : 100) + (status?.state === "complete" ? 10 : 0) + transfers;
  return sources.filter((source) => source.hasCapacity(nowMs)).sort((a, b) => cost(a) - cost(b));
}

export function holds(source: Source, piece: number): boolean {
  return source.isHolder && (piece === treePiece || source.status?.has(piece) === true);
}

/** True if the piece should be requested from this source rather than left to a better one. */
export function shouldRequest(source: Source, piece: number, sources: readonly Source[], nowMs: number): boolean {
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
    if (other.isAsking && nowMs - other.askedMs >= referralAnswerMs) return false;
    return isAlternative(other) && (other.isUntried || (other.isHolder && other.status?.fetching === true));
  };
  // A referral may lead to another one, so the latest counts.
  return !sources.some(({ referrals }) => {
    const { atMs = -Infinity, to = [] } = referrals.get(piece) ?? {};
    return nowMs - atMs < referralPieceMs && to.some(mayGetPiece);
  });
}
