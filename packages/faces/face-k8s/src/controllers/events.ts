import type { ServedFaceContext } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import {
  countedEvent,
  type Event,
  eventName,
  eventNamespace,
  type EventRecord,
  valueOf,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";

/** Writes an Event, or increments the count of an equal one. */
export async function recordEvent(
  { objects, clock, signal }: Pick<ServedFaceContext, "objects" | "clock" | "signal">,
  record: EventRecord,
): Promise<void> {
  const ref = { kind: "Event", namespace: eventNamespace(record.about), name: eventName(record) };
  await updateObject(
    objects,
    ref,
    (current) => valueOf(countedEvent(current && objectOf<Event>(current), record, clock.wallMs())),
    { signal },
  );
}
