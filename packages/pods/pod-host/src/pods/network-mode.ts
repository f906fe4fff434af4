/** Whether a node whose settings name no mode encrypts its pod traffic. */
import type { ClusterNode } from "@revoada/fabric";
import { hostOf, isPublicIpv4, parseAddress } from "@revoada/utils";

/**
 * The mode in a node's settings, the one that a founder has chosen, or `default`. A forming cluster takes no writes, so its nodes start their networks at
 * the same moment, and no Node has a mode yet.
 */
export const modeFact = "pod-network";

/** A member of the cluster. */
export interface ModeSource extends Pick<ClusterNode, "addresses" | "facts"> {
  /** The mode on its Node, if it has joined the pod network. */
  readonly mode: string | undefined;
  /** True if it has joined with a worker or observer token. */
  readonly isLimited: boolean;
}

function isLocal({ addresses: [first = ""] }: ModeSource): boolean {
  // Each node resolves its own host name, and judges that itself.
  return /^[\d.]+$/.test(parseAddress(first)?.host ?? "") && !isPublicIpv4(hostOf(first));
}

function modesOf(members: readonly ModeSource[]): readonly string[] {
  return members
    .flatMap(({ facts, mode }) => [facts.get(modeFact), mode])
    .filter((mode): mode is string => mode !== undefined && mode !== "default" && mode !== "off");
}

/** A node that is new to the pod network does as the cluster does. The first ones encrypt if they can, and must on public addresses. */
export function shouldEncrypt(ownAddress: string, members: readonly ModeSource[], canEncrypt: boolean): boolean {
  const trusted = members.filter(({ isLimited }) => !isLimited);
  // Workers count only where the masters run no pods.
  const modes = [modesOf(trusted), modesOf(members)].find(({ length }) => length > 0);
  return modes?.includes("wireguard") ?? (canEncrypt || (isPublicIpv4(ownAddress) && !trusted.some(isLocal)));
}
