/** The scheduler and the built-in controllers, as the thread of faces imports them. */
import type { ServiceTask, ServiceTaskParts } from "@revoada/host/internal/service";
import { workloadDuty } from "@revoada/workload";
import { lazyReviewer } from "./lazy-reviewer.ts";

export interface WorkloadSettings {
  readonly eventKeepMs: number | undefined;
}

export const workloadTask: ServiceTask = { name: "workloads", module: import.meta.url };

/** Starts them. The plugin reviews their writes. */
export async function startTask({
  services,
  codec,
  settings,
  plugin,
  pluginContext,
}: ServiceTaskParts): Promise<AsyncDisposable> {
  const { access, nodes, random, leases, strategy } = services;
  return workloadDuty({
    ...{ codec, random, leases },
    reviewer: lazyReviewer(plugin, pluginContext),
    eventKeepMs: (settings as WorkloadSettings).eventKeepMs,
    nodes: () => nodes,
    placement: () => strategy().placement,
    sessions: () => strategy().sessions,
    certificateAuthority: () => access.certificateAuthority(),
    onAuthorityChange: (listener) => access.onChange?.(listener) ?? (() => undefined),
  }).start(services);
}
