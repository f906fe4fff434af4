import type { Node } from "@revoada/workload/internal/objects";
import { type Caller, warn } from "../caller.ts";
import { outdatedNodes } from "../life/node-support.ts";

/** It is no refusal: the projects that ran on such nodes must stay open to updates during an upgrade. */
export function warnOfOlderNames(caller: Caller, nodes: readonly Node[]): void {
  const names = outdatedNodes(nodes);
  if (names.length === 0) return;
  const lacks = "names ignore networks, and do not resolve at 127.0.0.11 or across projects";
  warn(caller, `${lacks} on these nodes: ${names.join(", ")}. Upgrade Revoada there`);
}
