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
  /** `always` restarts unchanged services too. */
  readonly recreate?: "changed" | "always" | undefined;
  /** Goes on even if none of the running services is in the file. */
  readonly removesOrphans?: boolean | undefined;
  /** How long the services may take to start, and then to answer. Default: 10 minutes. */
  readonly timeoutMs?: number | undefined;
  /** Does not visit the hosts, for a machine that reaches only the API. */
  readonly skipsHostCheck?: boolean | undefined;
}
