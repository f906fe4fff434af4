import type { Clock, FacePlugin, Logger, ServiceHost } from "@revoada/fabric";
import type { CoreContext } from "./service.ts";
import type { ServiceSet } from "./service-set.ts";

/** Measures the disk of the data directory for the member, which refuses growth when it is nearly full. */
export interface DiskGauge extends AsyncDisposable {
  /** The size of the disk, as of the last measurement. */
  readonly diskBytes: number;
  /** Resolves with the free bytes. */
  measure(): Promise<number>;
}

/** What turns the core into a whole node. */
export interface Composition {
  /** Adds the services of a node with these faces. */
  addServices(set: ServiceSet<CoreContext>, faces: readonly FacePlugin[]): Promise<void>;
  /** What the services get. It may have more members. */
  contextOf(core: CoreContext): CoreContext;
  /** Further fields of `status`. */
  statusOf(service: ServiceHost["service"]): object;
  /** Opened before the member, and so before any service. */
  openDisk(directory: string, clock: Clock, logger: Logger): DiskGauge;
}
