/**
 * The lease that lets one operation at a time work on a Compose project.
 *
 * @packageDocumentation
 */
export {
  catalogLeases,
  type Condition,
  fencedObjects,
  type HeldProject,
  holdProject,
  isProject,
  type LeaseHost,
} from "./catalog-leases.ts";
export { HeldLease } from "./held-lease.ts";
export { awaitTurn, type LeaseStore, runningOperation, takeLease, type TakenLease, type Turn } from "./take-lease.ts";
export {
  describeOperation,
  fenceParameter,
  isProjectLease,
  leaseOf,
  leaseTimings,
  microTime,
  type Operation,
  operationAnnotation,
  operationOf,
  type ProjectLease,
  projectLeaseRef,
  takenOver,
} from "./project-lease.ts";
