import { newRecord, type SchedulerConfig } from "./records.ts";
import type { State } from "./state.ts";
import { onlyRow } from "./tables.ts";
import type { Transaction } from "./transaction.ts";

const defaultScheduler: SchedulerConfig = {
  SchedulerAlgorithm: "binpack",
  PreemptionConfig: {
    SystemSchedulerEnabled: true,
    SysBatchSchedulerEnabled: false,
    BatchSchedulerEnabled: false,
    ServiceSchedulerEnabled: false,
  },
  MemoryOversubscriptionEnabled: false,
  RejectJobRegistration: false,
  PauseEvalBroker: false,
  ...newRecord,
};

export function schedulerConfig(state: State): SchedulerConfig {
  return state.get("scheduler", onlyRow) ?? defaultScheduler;
}

/** Creates the built-in namespace, node pools and scheduler configuration if they are missing. */
export function createDefaults(tx: Transaction): void {
  tx.put("scheduler", schedulerConfig(tx));
  if (tx.get("namespaces", "default") === undefined)
    tx.put("namespaces", {
      Name: "default",
      Description: "Default shared namespace",
      Quota: "",
      Meta: {},
      Capabilities: null,
      ...newRecord,
    });
  for (const [Name, Description] of Object.entries({
    all: "Node pool with all nodes in the cluster.",
    default: "Default node pool.",
  }))
    if (tx.get("pools", Name) === undefined) tx.put("pools", { Name, Description, Meta: {}, ...newRecord });
}
