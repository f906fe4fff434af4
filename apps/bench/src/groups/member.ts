/**
 * One of three processes that run one or many groups over TLS, with an on-disk log and counting state machines.
 * Controlled by its parent over IPC.
 */
import { raft, raftHost } from "@revoada/consensus-raft";
import type { Consensus, ConsensusStatus, Generation, NodeId, Protocol, ReplicaId } from "@revoada/fabric";
import { bootstrap, codec, layers, meet, type Place } from "../layers.ts";
import { type LoadOptions, type LoadResult, runCallers } from "../load.ts";
import { CountingMachine } from "../raft/machine.ts";

export { open } from "../layers.ts";

/** A process runs either one `raft` replica or a number of groups on a `raftHost`. */
export type FleetKind = { readonly alone: true } | { readonly groups: number };

/** Resource usage of a process since it started. */
export interface Usage {
  readonly cpuSeconds: number;
  readonly sentBytes: number;
  readonly sentFrames: number;
}

const electionTimeoutMs = 150;

let sentFrames = 0;
let groups: readonly Consensus<Uint8Array, Uint8Array>[] = [];

/** Counts one-way frames, which are all that idle groups send. */
function countFrames(): void {
  const send = layers.transport.send.bind(layers.transport);
  layers.transport.send = (peer: NodeId, protocol: Protocol, payload: Uint8Array): boolean => {
    sentFrames += 1;
    return send(peer, protocol, payload);
  };
}

export async function start(
  kind: FleetKind,
  founding: boolean,
  peers: readonly Place[],
): Promise<readonly ReplicaId[]> {
  countFrames();
  meet(peers);
  const common = { ...layers, electionTimeoutMs };
  const own = { codec, ...(founding ? { bootstrap } : {}) };
  if ("alone" in kind) {
    // The groups of a host have no stall tolerance either.
    groups = [raft({ ...common, ...own, stallToleranceMs: 0 })];
  } else {
    const host = raftHost(common);
    groups = Array.from({ length: kind.groups }, (_, at) => host.group({ ...own, groupId: Uint8Array.of(at + 1) }));
  }
  await Promise.all(groups.map((group) => group.start(new CountingMachine())));
  return groups.map((group) => ({ id: layers.id, storeId: group.status().storeId }));
}

async function arrangeOne(
  group: Consensus<Uint8Array, Uint8Array>,
  voters: readonly ReplicaId[],
  leader: NodeId,
): Promise<void> {
  const { role, configuration } = group.status();
  if (role !== "leader") return;
  if (configuration.voters.length < voters.length) {
    await group.propose(new Uint8Array(0));
    await group.changeVoters({ voters, learners: [], generation: 1 as Generation });
  }
  if (leader !== layers.id) await group.transferLeadership(leader);
}

/** Adds all replicas as voters and distributes leadership. Repeat it until it succeeds. */
export async function arrange(replicas: readonly (readonly ReplicaId[])[], over: readonly NodeId[]): Promise<void> {
  // On a busy machine a leader may lose its place meanwhile.
  const arranged = groups.map((group, at) => arrangeOne(group, replicas[at] ?? [], over[at % over.length] as NodeId));
  await Promise.allSettled(arranged);
}

export function statuses(): readonly ConsensusStatus[] {
  return groups.map((group) => group.status());
}

export function usage(): Usage {
  const { user, system } = process.cpuUsage();
  const sentBytes = layers.transport.statistics().reduce((sum, peer) => sum + peer.sentBytes, 0);
  return { cpuSeconds: (user + system) / 1e6, sentBytes, sentFrames };
}

/** Closed loop: callers take the groups that this process leads, in turn. */
export function load(options: LoadOptions): Promise<LoadResult> {
  const led = groups.filter((group) => group.status().role === "leader");
  return runCallers(options, (payload, caller) => {
    const group = led[caller % led.length];
    return group === undefined ? Promise.reject(new Error("no group is led here")) : group.propose(payload);
  });
}
