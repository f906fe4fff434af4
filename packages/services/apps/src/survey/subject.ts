import type { Instance, Program } from "@revoada/workload/internal/objects";
import type { Trouble } from "./part.ts";

export interface Pod {
  readonly row: Instance;
  readonly value: unknown;
  /** True if its machine does not answer. Nobody updates its status then. */
  readonly isLost: boolean;
}

/** What is stored about one program. */
export interface Subject {
  /** Undefined for pods that no known kind of object controls. */
  readonly row: Program | undefined;
  readonly object: unknown;
  readonly label: string;
  readonly pods: readonly Pod[];
  /** Those of a CronJob. */
  readonly jobs: readonly unknown[];
  /** The children of a periodic Nomad job. */
  readonly launches: readonly Program[];
  /** True for a systemd service that an active timer starts. */
  readonly hasTimer: boolean;
  /** True for a service of a Compose project that has a host or publishes a port. */
  readonly isVisited?: boolean;
}

export function isReady({ row, isLost }: Pod): boolean {
  // A Nomad allocation keeps running while its task waits for a restart.
  return row.tone === "good" && !isLost && !(row.program.face === "nomad" && row.why !== undefined);
}

export function error(message: string): Trouble {
  return { type: "error", link: "pod", message };
}

export function lostTrouble({ row: { node }, isLost }: Pod, label: string): Trouble | undefined {
  return isLost ? { ...error(`${label} is on ${node}, which does not answer`), cause: `node/${node}` } : undefined;
}

export function activeOf(pods: readonly Pod[]): readonly Pod[] {
  return pods.filter(({ row }) => !row.isFinished);
}
