import type { Flags } from "../../types.ts";

/** The flags of `revoada compose up`. */
export interface DeployOptions {
  readonly flags?: Flags | undefined;
  /** Only these and their dependencies, whatever their profiles. By default, all services of the enabled profiles. */
  readonly services?: readonly string[] | undefined;
  /** Leaves the dependencies of `services` alone too. */
  readonly noDeps?: boolean | undefined;
  /** The directory of an export, whose data new volumes get instead of Docker's and the local data. */
  readonly from?: string | undefined;
  /** `always` updates the services whose tags have moved. */
  readonly pull?: "missing" | "always" | undefined;
  /** `always` restarts unchanged services too, but not the dependencies of `services`. `never` only starts those that exist. */
  readonly recreate?: "changed" | "always" | "never" | undefined;
  /** Restarts the unchanged dependencies of `services`. */
  readonly recreatesDeps?: boolean | undefined;
  /** Leaves new and changed services stopped, and starts none. */
  readonly noStart?: boolean | undefined;
  /** Replicas by service, until the next deployment. */
  readonly scale?: ReadonlyMap<string, number> | undefined;
  /** The user wants images built, so a service with `build` is refused. */
  readonly builds?: boolean | undefined;
  /** Goes on even if none of the running services is in the file. */
  readonly removesOrphans?: boolean | undefined;
  /** Updates the cluster's project of this name although it came from other files. */
  readonly adopts?: boolean | undefined;
  /** How long the services may take to start, and then to answer. Default: 10 minutes. */
  readonly timeoutMs?: number | undefined;
  /** Takes no point of the history before the first change. */
  readonly skipsSnapshot?: boolean | undefined;
  /** Does not visit the hosts, for a machine that reaches only the API. */
  readonly skipsHostCheck?: boolean | undefined;
}
