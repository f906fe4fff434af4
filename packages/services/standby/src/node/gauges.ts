import { standbyOn } from "../core/record.ts";
import type { Holders } from "./holders.ts";

/** Returns a function that sets the gauges of this node's volumes. A gauge cannot be removed, so that of a former copy is 0. */
export function gaugeWriter(holders: Holders): () => void {
  const { metrics, node } = holders.context;
  const shown = new Map<string, Readonly<Record<string, string>>>();
  return () => {
    const ages = new Map<string, number>();
    let setAside = 0;
    for (const holder of holders.all.values()) {
      const { record } = holder;
      const { lagMs = 0, setAside: paths } = holder.report();
      setAside += paths.length;
      if (record === undefined || standbyOn(record, node.name) === undefined) continue;
      const { namespace, name } = record.claim;
      const key = `${namespace}/${name}`;
      shown.set(key, { namespace, claim: name });
      ages.set(key, Math.max(ages.get(key) ?? 0, lagMs / 1000));
    }
    for (const [key, labels] of shown) metrics.gauge("revoada_standby_copy_age_seconds", ages.get(key) ?? 0, labels);
    metrics.gauge("revoada_standby_set_aside", setAside);
  };
}
