/** Hundreds of workers in one process. Each has the product's key, transport, gossip, remote catalog, session and agent, and runs nothing. */
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { blake3Attestor, identityFromSeed } from "@revoada/attest-blake3";
import { remoteCatalog } from "@revoada/catalog";
import { storedObjectCodec } from "@revoada/format/internal";
import { joinCluster } from "@revoada/formation";
import {
  type Attestor,
  type FabricStrategy,
  type Membership,
  type NodeId,
  silentLogger,
  type StoreId,
  type Transport,
} from "@revoada/fabric";
import { memoryNetwork } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { objectCatalog, privateCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { closely, until } from "@revoada/harness";
import { gossipMembership } from "@revoada/membership-gossip";
import type { SeedHint } from "@revoada/membership-gossip/internal";
import { tlsTransport } from "@revoada/transport-tls";
import { nodeAgent } from "@revoada/workload/agent";
import { Informer } from "@revoada/workload/controller";
import { isDecodable } from "@revoada/workload/internal/controller";
import { workloadKeys } from "@revoada/workload/internal/objects";
import { capacity, inParallel, workerAt } from "./cluster.ts";
import { imageRuntime } from "./image-runtime.ts";
import { type SessionReport, SessionWatch } from "./session-watch.ts";
import { SharedThread, type ThreadReport } from "./shared-thread.ts";

interface Settings {
  readonly token: string;
  readonly masters: readonly SeedHint[];
  readonly version: string;
  readonly directory: string;
  readonly strategy: FabricStrategy;
}

// Otherwise each 64 MiB of received buffers cause a full collection of the heap of all workers.
setFlagsFromString("--external-memory-accounted-in-global-limit");

const clock = systemClock();
const random = systemRandom();
const network = memoryNetwork({ clock, random });
const codec = storedObjectCodec(defaultFormats());
const stacks = new Map<string, AsyncDisposableStack>();
const memberships: Membership[] = [];
const sessions = new SessionWatch();
const thread = new SharedThread();

/** The first workers are the seeds of the others. */
const seedCount = 10;

/** What the pod network of a node follows while every Service has EndpointSlices. */
const networkKinds = [
  ...["Node", "Service"].map((kind) => ({ group: "", kind })),
  { group: "discovery.k8s.io", kind: "EndpointSlice" },
];

/** Believes the chain. Each worker would verify the admissions of all before it. */
function credulous(attestor: Attestor): Attestor {
  const follower = { advance() {}, sealedFormation: () => ({ nodes: new Set([attestor.identity.id]) }) };
  return { ...attestor, follow: () => follower as never };
}

/** Reaches the masters over TLS, and other workers in memory: they would need tens of thousands of connections. */
function gossipTransport(tls: Transport, memory: Transport, masters: readonly NodeId[]): Transport {
  const to = (peer: NodeId): Transport => (masters.includes(peer) ? tls : memory);
  const onBoth = (subscribe: (transport: Transport) => () => void) => {
    const withdrawals = [tls, memory].map(subscribe);
    return () => withdrawals.forEach((withdraw) => withdraw());
  };
  const used: Partial<Transport> = {
    localId: tls.localId,
    request: (peer, ...rest) => to(peer).request(peer, ...rest),
    send: (peer, ...rest) => to(peer).send(peer, ...rest),
    probe: (peer, ...rest) => to(peer).probe(peer, ...rest),
    setAddresses: (peer, addresses) => masters.includes(peer) && tls.setAddresses(peer, addresses),
    handle: (protocol, handler) => onBoth((one) => one.handle(protocol, handler)),
    onEvent: (listener) => onBoth((one) => one.onEvent(listener)),
    statistics: () => [...tls.statistics(), ...memory.statistics()],
  };
  return used as Transport;
}

/** By the first worker's view, since each view costs as much as there are members. */
function leaderFirst(masters: readonly NodeId[]): readonly NodeId[] {
  const termOf = (id: NodeId): number => {
    const member = memberships[0]?.view().members.get(id);
    return member?.status === "alive" ? Number(member.keys.get("leads") ?? "") : -1;
  };
  return masters.toSorted((one, other) => termOf(other) - termOf(one));
}

/** Starts a worker in three steps: admission, gossip, agent. */
async function* startWorker(index: number, settings: Settings): AsyncGenerator<void> {
  const { name, zone } = workerAt(index);
  const { version, strategy, masters: seeds } = settings;
  const stack = new AsyncDisposableStack();
  stacks.set(name, stack);
  const privateKey = random.bytes(32);
  const identity = identityFromSeed(privateKey);
  const attestor = credulous(blake3Attestor(identity));
  const token = attestor.decodeToken(settings.token);
  const transport = stack.use(
    tlsTransport({ privateKey, listen: ["127.0.0.1:0"], admission: () => true, clock, random }),
  );
  const memory = stack.use(network.transport(identity.id));
  await Promise.all([transport.start(), memory.start()]);
  const addresses = transport.listening();
  const storeId = identity.id.slice(0, 32) as StoreId;
  const asked = seeds[index % seeds.length] as SeedHint;
  const request = { attestor, transport, name, storeId, generation: 1, zone, version, addresses };
  await until(
    `the admission of ${name}`,
    () => joinCluster({ ...request, token: { ...token, voters: [asked.id], addresses: asked.addresses } }),
    closely(60_000),
  );
  yield;
  for (const seed of seeds) transport.setAddresses(seed.id, seed.addresses);
  const membership = gossipMembership({
    ...{ identity, clock, random },
    strategy: strategy.membership,
    seeds:
      index < seedCount
        ? seeds
        : memberships.slice(0, seedCount).map((one) => ({ id: one.view().self, addresses: [] })),
    verifier: { verify: () => true },
    transport: gossipTransport(transport, memory, token.voters),
    clusterId: token.clusterId,
    // Counts as a restart, in case the masters have given up waiting for it.
    generation: 2,
    addresses: () => addresses,
    // Without the last two, the masters would hold back features that an old release lacks.
    keys: { name, zone, version, store: storeId, commands: "255", "store-format": "255" },
  });
  stack.defer(() => membership.shutdown());
  memberships.push(membership);
  await membership.start();
  yield;
  const catalog = stack.use(remoteCatalog({ transport, replicas: () => leaderFirst(token.voters) }));
  const objects = objectCatalog(catalog, codec);
  const { signal } = stack.adopt(new AbortController(), (controller) => controller.abort());
  const informer = new Informer({ objects, clock, signal, logger: silentLogger }, networkKinds);
  informer.onChange((changes) => {
    for (const change of changes) if (change.type === "put") thread.defer(() => isDecodable(change.object));
  });
  await informer.synced();
  const agent = nodeAgent({
    ...{ objects, capacity },
    node: { id: identity.id, name, address: "127.0.0.1" },
    runtimes: [imageRuntime(settings.directory)],
    logger: sessions.follow(name, catalog.leases, signal),
    directory: join(settings.directory, name),
    session: { keys: privateCatalog(catalog, workloadKeys), leases: catalog.leases, strategy: () => strategy.sessions },
  });
  stack.use(agent);
}

let starting: readonly AsyncGenerator<void>[] = [];

/** In step, because a busy master admits few nodes a second from one address. */
function step(): Promise<void> {
  return inParallel(starting.length, async (index) => {
    await starting[index]?.next();
  });
}

export async function admit(count: number, settings: Settings): Promise<void> {
  starting = Array.from({ length: count }, (_, index) => startWorker(index, settings));
  await step();
}

export async function startGossip(members: number): Promise<void> {
  await step();
  const isComplete = (one: Membership): boolean => one.view().members.size === members;
  for (const one of memberships)
    await until("gossip to spread", async () => isComplete(one) || undefined, closely(120_000));
}

export function startAgents(): Promise<void> {
  return step();
}

export function untilDecoded(): Promise<void> {
  return thread.drained();
}

export function reportSessions(): SessionReport & ThreadReport {
  return { ...sessions.report(), ...thread.report() };
}

export async function kill(name: string): Promise<void> {
  await stacks.get(name)?.disposeAsync();
}
