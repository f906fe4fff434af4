import type { LogBase, LogBatch, NodeId } from "@revoada/fabric";
import type { WalLogStore } from "@revoada/consensus-raft";
import { override } from "../override.ts";
import type { Monitor } from "./monitor.ts";

/** Wraps a log store to report writes to the monitor as they become durable. */
export function observedLog(inner: WalLogStore, node: NodeId, monitor: Monitor): WalLogStore {
  return override(inner, {
    async open() {
      const recovered = await inner.open();
      const terms: (readonly [number, number])[] = [];
      for (let index = recovered.base.index + 1; index <= recovered.lastIndex; index += 1) {
        terms.push([index, inner.term(index as never) ?? 0]);
      }
      monitor.logOpened(node, { hardState: recovered.hardState, baseIndex: recovered.base.index, terms });
      return recovered;
    },
    async append(batch: LogBatch) {
      await inner.append(batch);
      if (batch.hardState !== undefined) monitor.hardStateDurable(node, batch.hardState);
      if (batch.truncateFrom !== undefined) monitor.logTruncated(node, batch.truncateFrom);
      for (const { index, term } of batch.entries) monitor.logDurable(node, index, term);
    },
    async reset(base: LogBase, hardState) {
      await inner.reset(base, hardState);
      monitor.hardStateDurable(node, hardState);
      monitor.logReset(node, base.index);
    },
  });
}
