/** How a node tells the others that its machine needs a reboot. */
import type { ClusterNode } from "@revoada/fabric";

/** Also the owner of its catalog keys, its folder, and its gossip key. */
export const serviceName = "reboot";
/** The values of the gossip key. */
export const gossiped = { idle: "1", required: "required" } as const;

export function needsReboot({ isAlive, facts }: ClusterNode): boolean {
  return isAlive && facts.get(serviceName) === gossiped.required;
}
