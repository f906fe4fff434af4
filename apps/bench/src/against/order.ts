/**
 * The order of the builds in one turn. Each round begins with the next build. Within a round the direction follows the Thue–Morse sequence,
 * AB BA BA AB BA AB AB BA, which cancels a drift of the machine's speed.
 */
export function orderOf<Build>(builds: readonly Build[], round: number, turn: number): readonly Build[] {
  const first = round % builds.length;
  const rotated = [...builds.slice(first), ...builds.slice(0, first)];
  const ones = turn.toString(2).replaceAll("0", "").length;
  return ones % 2 === 0 ? rotated : rotated.toReversed();
}
