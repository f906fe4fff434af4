import {
  conditionIn,
  type Instance,
  lossIn,
  type Program,
  splitRemedy,
  textAt,
} from "@revoada/workload/internal/objects";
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

export function lostTrouble({ row: { node }, value, isLost }: Pod, label: string): Trouble | undefined {
  if (!isLost) return undefined;
  const { cause, remedy } = splitRemedy(textAt(conditionIn(value, "Ready", "False"), "message"));
  const loss = remedy && lossIn(cause);
  const consent = loss === undefined ? "" : `; ${loss}. ${remedy}`;
  return { ...error(`${label} is on ${node}, which does not answer${consent}`), cause: `node/${node}` };
}

export function activeOf(pods: readonly Pod[]): readonly Pod[] {
  return pods.filter(({ row }) => !row.isFinished);
}
