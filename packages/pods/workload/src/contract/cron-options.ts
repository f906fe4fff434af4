/**
 * On a CronJob with the policy `Forbid`, for a run that is due during another. `"true"` drops it. `"false"` starts it afterwards, and counts
 * `startingDeadlineSeconds` from then.
 */
export const skipsOverlapsAnnotation: string = "revoada.dev/skip-overlaps";
/** `"true"` on a CronJob: a day must match both the schedule's day and its weekday, instead of either. */
export const matchesBothDaysAnnotation: string = "revoada.dev/match-both-days";
