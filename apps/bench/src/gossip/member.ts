/** One of five processes that run `@revoada/membership-gossip` over TLS. Controlled by its parent over IPC. */
import { ed25519Verifier, identityFromSeed } from "@revoada/attest-blake3";
import {
  type ClusterId,
  type DeathEvidence,
  type Membership,
  type MemberStatus,
  type NodeId,
  prescribedHomelab,
  silentMetrics,
} from "@revoada/fabric";
import { gossipMembership } from "@revoada/membership-gossip";
import { Notifier } from "@revoada/utils";
import { hostMs } from "../host.ts";
import { layers, type Place } from "../layers.ts";

export { open } from "../layers.ts";

/** When something was seen, on the host's monotonic clock. */
export interface Seen {
  readonly atMs: number;
  readonly evidence?: DeathEvidence | undefined;
}

const clusterId = "be".repeat(32) as ClusterId;
const changed = new Notifier();
let membership: Membership;
let sentBytes = 0;

export async function start(seed: Uint8Array, generation: number, seeds: readonly Place[]): Promise<void> {
  const { transport, clock, random } = layers;
  membership = gossipMembership({
    identity: identityFromSeed(seed),
    verifier: ed25519Verifier(),
    transport,
    clock,
    random,
    clusterId,
    strategy: prescribedHomelab().membership,
    generation,
    addresses: () => transport.listening(),
    seeds,
    metrics: {
      ...silentMetrics,
      count(name, value = 1) {
        if (name === "revoada_membership_sent_bytes") sentBytes += value;
      },
    },
  });
  await membership.start();
  void follow();
}

/** Wakes waiters after each change. */
async function follow(): Promise<void> {
  for await (const _ of membership.changes({ signal: new AbortController().signal })) changed.notify();
}

/** Returns the time at which the member was seen in this state, waiting if necessary. */
export async function seen(member: NodeId, status: MemberStatus, generation: number): Promise<Seen> {
  for (;;) {
    const found = membership.view().members.get(member);
    if (found?.status === status && found.generation >= generation) return { atMs: hostMs(), evidence: found.evidence };
    await changed.next();
  }
}

export async function heard(member: NodeId, key: string, value: string): Promise<Seen> {
  await changed.until(() => membership.view().members.get(member)?.keys.get(key) === value);
  return { atMs: hostMs() };
}

export function set(key: string, value: string): number {
  const atMs = hostMs();
  membership.set(key, value);
  return atMs;
}

export function sent(): number {
  return sentBytes;
}
