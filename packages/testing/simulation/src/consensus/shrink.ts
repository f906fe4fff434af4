export interface ShrinkOptions {
  /** Maximum number of calls to `fails`. Default: 200. */
  readonly attempts?: number;
  /** Called before each attempt. True ends the search with the best result so far. */
  readonly isLate?: () => boolean;
}

export interface Shrunk {
  readonly events: readonly number[];
  readonly attempts: number;
}

/**
 * Finds a small subset of `events` for which `fails` still holds, by delta debugging (Zeller and Hildebrandt,
 * *Simplifying and isolating failure-inducing input*, 2002). The result always fails. If the search completed, no
 * single event can be removed from it.
 */
export async function shrinkEvents(
  events: readonly number[],
  fails: (events: readonly number[]) => Promise<boolean>,
  options: ShrinkOptions = {},
): Promise<Shrunk> {
  const most = options.attempts ?? 200;
  let attempts = 0;
  let kept = events;
  let pieces = 2;
  const mayGoOn = (): boolean => attempts < most && options.isLate?.() !== true;
  while (kept.length > 0 && mayGoOn()) {
    const size = Math.ceil(kept.length / pieces);
    let smaller: readonly number[] | undefined;
    for (let from = 0; from < kept.length && mayGoOn(); from += size) {
      const rest = [...kept.slice(0, from), ...kept.slice(from + size)];
      attempts += 1;
      if (!(await fails(rest))) continue;
      smaller = rest;
      break;
    }
    if (smaller !== undefined) {
      kept = smaller;
      pieces = Math.max(2, pieces - 1);
    } else if (size <= 1) break;
    else pieces = Math.min(kept.length, pieces * 2);
  }
  return { events: kept, attempts };
}
