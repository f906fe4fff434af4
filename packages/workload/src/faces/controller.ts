import type { AgentAccess, Clock, ClusterAccess, ClusterNodes, Logger, ObjectCatalog, Random } from "@revoada/fabric";

/** The dependencies of a face's controller. */
export interface FaceControllerContext {
  /** Writes are fenced: they fail once another master may have taken over. */
  readonly objects: ObjectCatalog;
  readonly nodes: ClusterNodes;
  readonly agents: AgentAccess;
  readonly access: ClusterAccess;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Aborts when the controller must stop. */
  readonly signal: AbortSignal;
}

/** The `./controller` export of a face package. It is imported once an object of the face's API group exists. */
export interface FaceControllerModule {
  /** Starts the controller on one master. After a rejection, `signal` aborts and the start is retried with back-off. */
  start(context: FaceControllerContext): Promise<AsyncDisposable | void>;
}
