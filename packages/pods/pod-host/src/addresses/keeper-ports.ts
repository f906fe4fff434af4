import type { Clock, LeaseId } from "@revoada/fabric";
import type { FloatingLinks } from "@revoada/pod-network";
import { ignore } from "@revoada/utils";
import { type Claim, noticeRouteOf } from "./core/claim.ts";
import type { AddressState } from "./core/offers.ts";
import { beaconOf } from "./core/tenure.ts";

/** An address on this link is routed to the node by the hook, and ARP plays no part. */
export const routedDevice = "lo";

/** What one node knows about one address. It may be stale. */
export interface Situation {
  readonly claim: Claim | undefined;
  readonly revision: number;
  /** False once the address has no users, or has left the pool. */
  readonly isUsed: boolean;
  /** Undefined if this node cannot hold the address. */
  readonly device: string | undefined;
  /** This node's place among the successors, from 0; undefined if it is none of the first few. */
  readonly rank: number | undefined;
  /** Another node could serve more of the address's users. */
  readonly hasBetter: boolean;
  /** No claim can change without this node. */
  readonly isSoleVoter: boolean;
  readonly isHolderSuspect: boolean;
  readonly ignoresWitnesses: boolean;
}

/** The cluster and the host, as the keeper of one address uses them. Every call has a deadline. */
export interface KeeperPorts {
  readonly address: string;
  readonly node: { readonly id: string; readonly name: string; readonly formerIds: readonly string[] };
  readonly clock: Clock;
  readonly links: Pick<
    FloatingLinks,
    "put" | "remove" | "mute" | "announce" | "probe" | "reaches" | "sendNotice" | "hasNotice"
  >;
  readonly leases: {
    grant(ttlMs: number): Promise<LeaseId>;
    /** False if the lease has ended. */
    renew(lease: LeaseId): Promise<boolean>;
    revoke(lease: LeaseId): Promise<void>;
    /** How long the lease of a claim lasts without a renewal. Undefined if it has ended. */
    remainingMs(claim: Claim): Promise<number | undefined>;
  };
  situation(): Situation;
  /** Replaces or deletes the claim if it still has this revision. Resolves once `situation` shows the outcome. */
  write(claim: Claim | undefined, revision: number): Promise<unknown>;
  chooseWitnesses(device: string): Promise<readonly string[]>;
  /** False if a witness is known to answer IP packets, and does not answer one from the address. */
  isRoutedBy(witnesses: readonly string[]): Promise<boolean>;
  /** This machine's MAC address, if with these witnesses only a notice could tell it of a successor that it does not hear. */
  noticeMac(witnesses: readonly string[]): string | undefined;
  /** True for a member that gossip suspects or holds dead. */
  isAway(nodeId: string): boolean;
  hook(verb: "acquire" | "release", device: string): Promise<void>;
  /** `detail`: the MAC address of a conflict, or the message of a failure. */
  report(state: AddressState, detail?: string): void;
}

/** Asks the holder of a claim to let go, through its witness. Call only with a quorum. */
export async function sendNotice(
  { address, links }: KeeperPorts,
  claim: Claim | undefined,
  device: string,
): Promise<void> {
  const route = noticeRouteOf(claim);
  if (route === undefined || device === routedDevice) return;
  await links.sendNotice(route, device, beaconOf(address)).catch(ignore("the notice is repeated"));
}

/** Resolves as soon as `needed` of the witnesses have answered, or with false. */
export function reachesWitnesses(
  { links }: KeeperPorts,
  witnesses: readonly string[],
  needed: number,
  device: string,
): Promise<boolean> {
  return new Promise((resolve) => {
    let answers = 0;
    const asked = witnesses.map(async (witness) => {
      if ((await links.reaches(witness, device)) && (answers += 1) >= needed) resolve(true);
    });
    void Promise.allSettled(asked).then(() => resolve(answers >= needed));
  });
}
