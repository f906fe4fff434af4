/** Up to 0.6.0, Compose made a StorageClass for each `max-loss`, and one for a history without copies. */

/** Returns the `maxLoss` of such a class in seconds, which is 0 for a history alone. Undefined for any other class. */
export function earlierComposeMaxLoss(className: string | undefined): number | undefined {
  if (className === "compose-history") return 0;
  const seconds = /^compose-standby-(\d+)s$/.exec(className ?? "")?.[1];
  return seconds === undefined ? undefined : Number(seconds);
}
