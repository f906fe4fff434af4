import type { VolumeRecord } from "../core/record.ts";
import type { Report } from "../core/report.ts";
import type { NodeContext } from "./context.ts";
import type { Store } from "./store.ts";

/** What a node does with its pool under one primary. */
export interface Role {
  /** Does what is due, and resolves with the time until more is. Also called after each change. */
  step(): Promise<number>;
  report(): Partial<Report>;
}

export interface RoleContext {
  readonly node: NodeContext;
  readonly store: Store;
  /** The latest record that gives the node this role. */
  readonly record: () => VolumeRecord;
  /** True if a pod has mounted the volume, or waits to. */
  readonly isBusy: () => boolean;
  /** Causes a step soon. */
  readonly wake?: () => void;
  /** Aborts when the role ends. */
  readonly signal: AbortSignal;
}
