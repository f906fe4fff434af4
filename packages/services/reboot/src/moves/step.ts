import type { ServiceHost } from "@revoada/fabric";
import { ClusterObjects } from "./cluster-objects.ts";
import type { StepOptions } from "./moves.ts";

/** What moves need of a node that may write the whole catalog. */
export type MovesHost = Pick<
  ServiceHost,
  "node" | "nodes" | "cluster" | "transport" | "catalog" | "objects" | "service" | "clock" | "logger"
>;

/** One call of a step. */
export interface Step extends MovesHost, StepOptions {
  readonly state: ClusterObjects;
}

/** Nothing of the step outlasts `work`. */
export async function runStep<Result>(
  host: MovesHost,
  { signal: given, report }: StepOptions,
  work: (step: Step) => Promise<Result>,
): Promise<Result> {
  const end = new AbortController();
  const context = { ...host, signal: AbortSignal.any([given, end.signal]) };
  try {
    const state = new ClusterObjects(context);
    await state.informer.synced();
    return await work({ ...context, report, state });
  } finally {
    end.abort();
  }
}
