/** The length of a day in UTC. */
export const dayMs = 86_400_000;

/** The instant of a year, month, day, hour, minute and second in UTC. A part that is too large carries over. For pure cores, which may not use `Date`. */
export function fromUtcParts([
  year = 1970,
  month = 1,
  day = 1,
  hour = 0,
  minute = 0,
  second = 0,
]: readonly number[]): number {
  // In years that begin in March, the leap day comes last.
  const months = year * 12 + month - 3;
  const years = Math.floor(months / 12);
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  const daysBeforeEpoch = 719_469;
  const days = years * 365 + leapDays + Math.round((months - 12 * years) * 30.6) + day - daysBeforeEpoch;
  return days * dayMs + ((hour * 60 + minute) * 60 + second) * 1000;
}

/** The inverse of {@link fromUtcParts}. */
export function toUtcParts(atMs: number): number[] {
  let months = 1970 * 12 + Math.floor(atMs / (30.436_875 * dayMs)) + 1;
  while (fromUtcParts([0, months + 1]) > atMs) months -= 1;
  const restMs = atMs - fromUtcParts([0, months + 1]);
  const time = [(restMs / 3_600_000) % 24, (restMs / 60_000) % 60, (restMs / 1000) % 60];
  return [months / 12, (months % 12) + 1, restMs / dayMs + 1, ...time].map(Math.floor);
}
