import { InvalidValueError, parseRevision, type ResourceFormat, type ResourceSelector } from "@revoada/fabric";
import { isRecord, Notifier, whenAborted } from "@revoada/utils";
import type { FromMember } from "./errors.ts";
import { type MemberEvent, MemberWatch } from "./member-watch.ts";
import type { Members } from "./members.ts";

/** For each member, the revision at which a watch resumes. It can be stored as JSON. */
export type WatchCursor = Readonly<Record<string, number>>;

/** An event of one member, and the cursor that resumes all members after it. */
export type FederatedEvent = FromMember<MemberEvent> & { readonly cursor: WatchCursor };

/** How to watch. */
export interface WatchOptions {
  /** The cursor of the last event that was handled, of a watch with the same selector. */
  readonly from?: WatchCursor | undefined;
  readonly format?: ResourceFormat;
  /** Ends the watch without an error, as leaving the loop does. */
  readonly signal?: AbortSignal;
}

/** Merges the members' events in the order of arrival. It holds at most one of each, so a slow consumer slows the members' streams. */
export async function* watchMerged(
  members: Members,
  selector: ResourceSelector,
  { from, signal: callerSignal, ...format }: WatchOptions,
): AsyncGenerator<FederatedEvent, void, undefined> {
  if (from !== undefined && !isRecord(from)) throw new InvalidValueError("watch.from", from, "the cursor of an event");
  const cursor = new Map(
    Object.entries(from ?? {}).map(([name, at]) => [name, parseRevision(at, `watch.from.${name}`)]),
  );
  for (const name of cursor.keys()) members.get(name, "watch.from");

  const stop = new AbortController();
  const stopListening = callerSignal && whenAborted(callerSignal, () => stop.abort());
  const sources = members.names.map((member) => {
    const watch = new MemberWatch(members, member, {
      selector,
      format,
      position: cursor.get(member),
      isResumed: from !== undefined,
    });
    return { member, watch, events: watch.events(stop.signal) };
  });
  type Source = (typeof sources)[number];
  const arrived: (readonly [Source, MemberEvent])[] = [];
  const arrival = new Notifier();
  const pull = async (source: Source): Promise<void> => {
    const step = await source.events.next();
    if (step.done !== true) arrived.push([source, step.value]);
    arrival.notify();
  };
  try {
    for (const source of sources) void pull(source);
    while (!stop.signal.aborted) {
      const next = arrived.shift();
      if (next === undefined) {
        await arrival.next(stop.signal);
        continue;
      }
      const [source, event] = next;
      const { member, watch } = source;
      if (watch.position === undefined) cursor.delete(member);
      else cursor.set(member, watch.position);
      void pull(source);
      yield { ...event, member, cursor: Object.fromEntries(cursor) };
    }
  } finally {
    stopListening?.();
    stop.abort();
    await Promise.all(sources.map(({ events }) => events.return()));
  }
}
