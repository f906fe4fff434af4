import type { Machine } from "@revoada/harness/machines";

/** Three machines on which one system runs the apps. */
export interface Side {
  readonly machines: readonly Machine[];
  /** The name under which each machine has started the system's daemon. */
  readonly daemon: string;
  /** The executable of the daemon's helpers, which may outlive it. */
  readonly helperProgram?: string;
  /** Rejects unless each app answers, and has the copies that it should. */
  check(): Promise<void>;
}
