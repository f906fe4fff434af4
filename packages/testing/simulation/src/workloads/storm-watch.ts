import { jsonObjectCodec } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { refText } from "@revoada/workload/internal/objects";
import type { Monitor } from "./monitor.ts";
import type { SharedLog } from "./shared-log.ts";

const windowMs = 5_000;
/** More writes of one object within a window count as a write storm. */
const maxWrites = 60;

/** Detects controllers or agents that keep overwriting each other. */
export async function watchForStorms(log: SharedLog, nowMs: () => number, monitor: Monitor): Promise<void> {
  const objects = objectCatalog(log.reader, jsonObjectCodec());
  let counts = new Map<string, number>();
  let sinceMs = 0;
  for await (const batch of objects.watch({}, { signal: new AbortController().signal })) {
    if (nowMs() - sinceMs > windowMs) [counts, sinceMs] = [new Map(), nowMs()];
    for (const change of batch.type === "changes" ? batch.changes : []) {
      const object = refText(change.type === "put" ? change.object.ref : change.ref);
      const count = (counts.get(object) ?? 0) + 1;
      counts.set(object, count);
      if (count > maxWrites) monitor.fail("no-write-storm", `${object} was written ${count} times in ${windowMs} ms`);
    }
  }
}
