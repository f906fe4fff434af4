import { type Address, type ServiceKey, serviceKey } from "@revoada/fabric";
import type { NodePrograms } from "./programs.ts";

/** A node's image registry. */
export interface NodeRegistry {
  /** Its configured addresses. */
  readonly addresses: readonly Address[];
  /** A URL on loopback that needs no token for pulls. */
  url(): Promise<string>;
}

/** Offered by `workloads()`. */
export const programsKey: ServiceKey<NodePrograms> = serviceKey("revoada.programs");

/** If a service offers it, containers pull their images through it. */
export const registryKey: ServiceKey<NodeRegistry> = serviceKey("revoada.registry");

/** Offered by the service that runs the controllers. It resolves once a founder has marked its cluster as new, and at once on other nodes. */
export const foundedKey: ServiceKey<Promise<void>> = serviceKey("revoada.founded");
