/** `"true"` on a CronJob with the policy `Forbid`: a run that is due during another is dropped, instead of starting after it. */
export const skipsOverlapsAnnotation: string = "revoada.dev/skip-overlaps";
