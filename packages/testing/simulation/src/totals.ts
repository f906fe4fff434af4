/** How often each event occurred. A count of zero means that the runs did not test that event. */
export type Counts<Event extends string> = Record<Event, number>;

/** A zero for each event. */
export function emptyCounts<Event extends string>(events: readonly Event[]): Counts<Event> {
  return Object.fromEntries(events.map((event) => [event, 0])) as Counts<Event>;
}

/** Adds `more` to `into`. */
export function addCounts<Event extends string>(into: Partial<Counts<Event>>, more: Readonly<Counts<Event>>): void {
  for (const event of Object.keys(more) as Event[]) into[event] = (into[event] ?? 0) + more[event];
}

/** The events that never occurred. */
export function zeroCounts<Event extends string>(counts: Readonly<Counts<Event>>): readonly Event[] {
  return (Object.keys(counts) as Event[]).filter((event) => counts[event] === 0);
}
