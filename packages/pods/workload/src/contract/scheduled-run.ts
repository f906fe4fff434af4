import type { FaceControllerContext } from "@revoada/fabric";
import type { Pod } from "../types/pod.ts";

/** The pod that a schedule will ask for. */
export interface ScheduledRun {
  /** What a prediction calls the program, such as `Unit` and `dump.service`. */
  readonly kind: string;
  readonly name: string;
  /** The face's programs that fail without it, as `NAMESPACE/NAME`, or `NAME` in a face without namespaces. */
  readonly programs: readonly string[];
  readonly pod: Pod;
  /** The nodes that can take it, from a face that places its own pods. The pod then needs only its volumes. */
  readonly nodes?: readonly string[] | undefined;
}

/** What the controller module of a face with schedules exports for predictions. */
export interface SchedulingModule {
  /** Only reads. Ends its watches when the context's signal aborts. */
  scheduledRuns(context: FaceControllerContext): Promise<readonly ScheduledRun[]>;
}
