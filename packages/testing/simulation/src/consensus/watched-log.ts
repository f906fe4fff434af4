import type { LogBase, LogBatch, LogIndex, HardState, NodeId } from "@revoada/fabric";
import type { WalLogStore } from "@revoada/consensus-raft";
import { override } from "../override.ts";
import type { ConsensusMonitor } from "./monitor.ts";

/** Wraps a log store to report writes to the monitor as they become durable. */
export function watchedLog(inner: WalLogStore, node: NodeId, monitor: ConsensusMonitor): WalLogStore {
  return override(inner, {
    async open() {
      const found = await inner.open();
      monitor.logOpened(node, found, (index) => inner.term(index as LogIndex));
      return found;
    },
    async append(batch: LogBatch) {
      monitor.appendBegins(node, batch);
      await inner.append(batch);
      monitor.appendEnds(node, batch);
    },
    async compact(base: LogBase) {
      await inner.compact(base);
      monitor.compacted(node, base);
    },
    async reset(base: LogBase, hardState: HardState) {
      monitor.resetBegins(node);
      await inner.reset(base, hardState);
      monitor.resetEnds(node, base, hardState);
    },
    async markRefilled() {
      await inner.markRefilled();
      monitor.refilled(node);
    },
  });
}
