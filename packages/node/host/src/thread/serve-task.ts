import { MessageChannel } from "node:worker_threads";
import { type AgentFrame, type AgentStream, FabricError, type WatchBatch } from "@revoada/fabric";
import { ClusterClock, FailureMonitor, onAbort } from "@revoada/utils";
import { Channel, type Handlers } from "./channel.ts";
import { callOverview } from "./forwarded-overview.ts";
import { fromPortableFields } from "./portable.ts";
import { type NodeApi, type NodeState, type TaskApi, type TaskPort, watchWindowBytes } from "./protocol.ts";
import type { TaskServices } from "./task.ts";

export type TaskChannel = Channel<TaskApi, NodeApi>;
type Part<Name extends keyof NodeApi> = Pick<Handlers<NodeApi>, Name>;

/** What a batch or an event counts against the window of its watch, beside its values. */
const overheadBytes = 512;
const briefMethods = new Set<keyof NodeApi>(["get", "range", "txn"]);

/** Serves the node to one task in another thread. Closing the channel releases all that the task holds. */
export function serveTask(services: TaskServices, onError: (error: unknown) => void): [TaskChannel, TaskPort] {
  const { catalog, nodes, access } = services;
  const { port1, port2: port } = new MessageChannel();
  const revision = new BigInt64Array(new SharedArrayBuffer(8));
  let sent: NodeState | undefined;
  let hasState = false;
  const beforeFlush = (): ["stateChanged", [NodeState]] | undefined => {
    // The cluster may have stopped already.
    if (services.signal.aborted && hasState) return undefined;
    hasState = true;
    Atomics.store(revision, 0, BigInt(catalog.revision()));
    const formation = nodes.formation();
    const leader = nodes.leader();
    const strategy = services.strategy();
    if (sent?.formation.generation === formation.generation && sent.leader === leader && sent.strategy === strategy)
      return undefined;
    sent = { formation, leader, strategy, membership: nodes.membership(), nodes: nodes.list() };
    return ["stateChanged", [sent]];
  };
  const life = new AbortController();
  const failures = new FailureMonitor(services.logger);
  const handlers: Handlers<NodeApi> = {
    ...plainCalls({ ...services, logger: failures.logger }),
    audit: ([lines]) => lines.split("\n").forEach((entry) => services.auditLog?.append(entry)),
    ...watches(services, (...input) => channel.notify("deliver", input)),
    ...certificates(services, life.signal),
    ...agentStreams(services, life.signal),
    overview: (call) => callOverview(services.overview, ...call),
  };
  const channel: TaskChannel = new Channel(port1, handlers, { beforeFlush, onError, briefMethods });
  const leaveAccess = access.onChange?.(() => channel.notify("accessChanged", []));
  const leaveNodes = nodes.onChange(() => {
    sent = undefined;
    channel.flushSoon();
  });
  onAbort(channel.closed, () => {
    life.abort();
    failures.clear();
    leaveAccess?.();
    leaveNodes();
  });
  const clockAnchor = services.clock instanceof ClusterClock ? services.clock.anchor : undefined;
  return [channel, { port, revision, clockAnchor }];
}

function plainCalls({ catalog, askSpace, leases, nodes, access, logger, metrics, onFace }: TaskServices) {
  return {
    get: ([key, options], signal) => catalog.get(key, { ...options, signal }),
    range: ([request, options], signal) => catalog.range(request, { ...options, signal }),
    txn: ([transaction, options], signal) => catalog.txn(transaction, { ...options, signal }),
    askSpace([owner, request, timeoutMs], signal) {
      if (askSpace === undefined) throw new FabricError("CATALOG_SPACES_UNSUPPORTED", "this catalog has no key spaces");
      return askSpace(owner, request, timeoutMs === undefined ? { signal } : { signal, timeoutMs });
    },
    listLeases: ([options], signal) => leases.list({ ...options, signal }),
    order: ([verb, node], signal) => nodes.order(verb, node, { signal }),
    checkOrder: async ([verb, node], signal) => nodes.checkOrder?.(verb, node, { signal }),
    certificateAuthority: () => access.certificateAuthority(),
    signClient: (input) => access.signClient(...input),
    verifyClient: async (input) => access.verifyClient?.(...input) ?? true,
    issueToken: (input) => access.issueToken(...input),
    verifyToken: (input) => access.verifyToken(...input),
    tokenKeys: () => access.tokenKeys(),
    sharedNames: async () => (await access.sharedNames?.()) ?? [],
    lastRevocation: async (input) => (await access.lastRevocation?.(...input)) ?? 0,
    removalWarning: async (input) => access.removalWarning?.(...input),
    log: ([level, message, fields]) => logger[level](message, fromPortableFields(fields)),
    count: (input) => metrics.count(...input),
    gauge: (input) => metrics.gauge(...input),
    observe: (input) => metrics.observe(...input),
    onFace: (input) => onFace?.(...input),
  } satisfies Partial<Handlers<NodeApi>>;
}

function watches({ catalog }: TaskServices, deliver: TaskApi["deliver"]): Part<"watch" | "confirm"> {
  const confirmations = new Map<number, (bytes: number) => void>();
  return {
    confirm: ([id, bytes]) => confirmations.get(id)?.(bytes),
    async watch([id, request], signal) {
      let aheadBytes = 0;
      let resume: (() => void) | undefined;
      confirmations.set(id, (bytes) => {
        aheadBytes -= bytes;
        if (aheadBytes < watchWindowBytes) resume?.();
      });
      onAbort(signal, () => resume?.());
      try {
        for await (const batch of catalog.watch({ ...request, signal })) {
          if (signal.aborted) return;
          const bytes = sizeOf(batch);
          deliver(id, batch, bytes);
          aheadBytes += bytes;
          if (aheadBytes >= watchWindowBytes) await new Promise<void>((resolve) => (resume = resolve));
        }
      } finally {
        confirmations.delete(id);
      }
    },
  };
}

function sizeOf(batch: WatchBatch): number {
  if (batch.type === "reset") return watchWindowBytes;
  let bytes = overheadBytes;
  for (const event of batch.type === "events" ? batch.events : [])
    bytes +=
      overheadBytes + (event.type === "put" ? event.entry.value.length : 0) + (event.previous?.value.length ?? 0);
  return bytes;
}

/** The node's health includes a certificate for as long as its server runs. */
function certificates({ access }: TaskServices, closed: AbortSignal): Part<"serverCertificate" | "serverStopped"> {
  const servers = new Map<number, AbortController>();
  onAbort(closed, () => servers.forEach((server) => server.abort()));
  return {
    serverCertificate([names, id]) {
      if (id === undefined) return access.serverCertificate(names);
      const server = servers.getOrInsertComputed(id, () => new AbortController());
      return access.serverCertificate(names, { signal: server.signal });
    },
    serverStopped([id]) {
      servers.get(id)?.abort();
      servers.delete(id);
    },
  };
}

function agentStreams(
  { agents }: TaskServices,
  closed: AbortSignal,
): Part<"openStream" | "sendFrame" | "receiveFrame" | "closeStream"> {
  const streams = new Map<number, { readonly stream: AgentStream; frames?: AsyncIterator<AgentFrame> }>();
  const close = async (id: number): Promise<void> => {
    const open = streams.get(id);
    streams.delete(id);
    await open?.stream[Symbol.asyncDispose]();
  };
  onAbort(closed, () => void Promise.allSettled([...streams.keys()].map(close)));
  return {
    async openStream([id, node, call, user], signal) {
      streams.set(id, { stream: await agents.open(node, call, { user, signal }) });
      if (closed.aborted) await close(id);
    },
    sendFrame: async ([id, frame]) => streams.get(id)?.stream.send(frame),
    async receiveFrame([id]) {
      const open = streams.get(id);
      if (open === undefined) return undefined;
      const step = await (open.frames ??= open.stream.receive()[Symbol.asyncIterator]()).next();
      return step.done === true ? undefined : step.value;
    },
    closeStream: ([id]) => close(id),
  };
}
