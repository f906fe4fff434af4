import type { Metrics } from "@revoada/fabric";
import type { NodeChannel } from "./remote-catalog.ts";

type Labels = Parameters<Metrics["count"]>[2];

/** A scrape does not wait for this thread, so gauges that are set on demand are set this often. */
const gaugeRefreshMs = 5_000;
const sumMs = 20;

/** The node's metrics, as a task in another thread sees them. Counts are summed up before they cross. */
export function remoteMetrics(channel: Pick<NodeChannel, "notifyLater">): Metrics & { flush(): void } {
  const sums = new Map<string, [name: string, value: number, labels: Labels]>();
  const flush = (): void => {
    for (const sum of sums.values()) channel.notifyLater("count", sum);
    sums.clear();
  };
  return {
    flush,
    count(name, value = 1, labels) {
      if (!(value >= 0)) return;
      if (sums.size === 0) setTimeout(flush, sumMs);
      let key = name;
      for (const label in labels) key += `\0${label}\0${labels[label]}`;
      const sum = sums.get(key);
      if (sum === undefined) sums.set(key, [name, value, labels]);
      else sum[1] += value;
    },
    gauge: (...input) => channel.notifyLater("gauge", input),
    observe: (...input) => channel.notifyLater("observe", input),
    beforeRead(update) {
      const timer = setInterval(update, gaugeRefreshMs);
      return () => clearInterval(timer);
    },
  };
}
