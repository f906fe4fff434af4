import { type CatalogEntry, type NodeService, replicasOf, type ServiceKey, serviceKey } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { retentionDefaults } from "@revoada/host/internal/client";
import { Notifier, onAbort, quietLogger, retry, sleep } from "@revoada/utils";
import { watchFailovers } from "./failover-watch.ts";
import { cursorKey, incidentOwner, incidentProtocol } from "./names.ts";
import { type IncidentContext, Observer } from "./observer.ts";
import type { Recorder } from "./recorder.ts";
import { watchSessions } from "./session-watch.ts";

/** What this node has seen of outages. */
export const observerKey: ServiceKey<Promise<Observer>> = serviceKey("revoada.incident-observer");

/** The recorder starts this long after a change, so that the repair goes first and one write covers several steps. */
const delayMs = 250;
const quorumPollMs = 250;

/** The leader records, or, if it does not run this service, the first voter that can. Two at once do no harm. */
function isRecorder({ cluster, nodes, transport }: IncidentContext): boolean {
  const { leader } = cluster.replica().consensus.status();
  if (leader === undefined) return false;
  const { members } = nodes.membership();
  const first = [leader, ...replicasOf(nodes.formation(), "voter")].find((id) => {
    const member = members.get(id);
    return member?.status !== "dead" && member?.keys.has(incidentOwner) === true;
  });
  return first === transport.localId;
}

/** Only the node that records needs to watch the catalog. The returned function ends that. */
function watchCatalog(context: IncidentContext, observer: Observer, onChange: () => void): () => void {
  const watching = new AbortController();
  const { signal } = watching;
  const task = { ...context, signal };
  const { cluster } = context;
  const onFailovers = (volumes: readonly CatalogEntry[]): void => {
    observer.failedOver = volumes;
    if (volumes.length > 0) onChange();
  };
  void retry("failed to watch nodes for incidents", task, () =>
    watchSessions(cluster.catalog(), observer.sessionless, onChange, signal),
  );
  void retry("failed to watch volumes for incidents", task, () =>
    watchFailovers(cluster.catalog(), onFailovers, signal),
  );
  return () => {
    watching.abort();
    observer.failedOver = undefined;
  };
}

/** Observes until the signal aborts, and calls `onChange` when there may be something to record. */
function observe(context: IncidentContext, observer: Observer, onChange: () => void): void {
  const { cluster, nodes, transport, clock, signal } = context;
  const { machine, consensus } = cluster.replica();
  const catalog = cluster.catalog();
  let stopWatching: (() => void) | undefined;
  let cancelPoll: (() => void) | undefined;
  let sealedHeight: number | undefined;
  let situation = "";
  const look = (): void => {
    cancelPoll?.();
    if (!cluster.isRunning()) return;
    if (observer.look()) cancelPoll = clock.schedule(quorumPollMs, look);
    if (isRecorder(context)) stopWatching ??= watchCatalog(context, observer, onChange);
    else {
      stopWatching?.();
      stopWatching = undefined;
    }
    // Most changes in gossip concern no incident.
    const now = [
      nodes.formation().generation,
      cluster.names().revision,
      isRecorder(context),
      observer.outage?.id,
      observer.outages.length,
      observer.absences.size,
    ].join();
    if (now !== situation) onChange();
    situation = now;
  };
  const onApplied = (): void => {
    if (!cluster.isRunning()) return;
    observer.times.note(catalog.revision(), Math.round(clock.wallMs()));
    const height = cluster.chainHeads()?.sealed.height;
    if (height !== sealedHeight) onChange();
    sealedHeight = height;
  };
  const stops = [
    machine.onApplied(onApplied),
    nodes.onChange(look),
    consensus.onChange(look),
    () => cancelPoll?.(),
    () => stopWatching?.(),
    transport.handle(incidentProtocol, {
      onRequest: async (node) =>
        Buffer.from(JSON.stringify(observer.testify(Buffer.from(node.subarray(0, 64)).toString()))),
    }),
  ];
  onAbort(signal, () => stops.forEach((stop) => stop()));
  cluster.gossip().set(incidentOwner, "1");
  onApplied();
  look();
}

/** Records incidents until the signal aborts. The recorder is loaded once the cluster has had one. */
function recordIncidents(context: IncidentContext, maxIncidents: number): Observer {
  const { cluster, transport, clock, signal } = context;
  const observer = new Observer(context);
  const changes = new Notifier();
  let isDue = false;
  let recorder: Recorder | undefined;
  const wake = (): void => {
    isDue = true;
    changes.notify();
  };
  const hasWork = async (): Promise<boolean> => {
    if (cluster.formation().nodes.get(transport.localId)?.limitedTo !== undefined) return false;
    if (observer.outages.length > 0 || recorder?.hasPending === true) return true;
    if (!isRecorder(context)) return false;
    if (observer.absences.size > 0 || observer.sessionless.size > 0) return true;
    if (observer.failedOver !== undefined && observer.failedOver.length > 0) return true;
    const key = privateKey(incidentOwner, cursorKey);
    return observer.hasSeenLoss || (await cluster.catalog().get(key, { consistency: "stale" })) !== undefined;
  };
  observe(context, observer, wake);
  // The recorder logs its failures, except for the lack of a quorum.
  void retry("failed to record incidents", { clock, signal, logger: quietLogger(context.logger) }, async () => {
    for (; ; await changes.until(() => isDue, signal)) {
      isDue = false;
      if (!(await hasWork())) continue;
      await sleep(delayMs, context);
      signal.throwIfAborted();
      recorder ??= new (await import("./recorder.ts")).Recorder(context, observer, wake, maxIncidents);
      isDue = false;
      await recorder.record(() => isRecorder(context));
    }
  });
  return observer;
}

/** Records what happens when a node is lost. */
export function incidentService(maxIncidents: number = retentionDefaults.incidents): NodeService<IncidentContext> {
  return {
    name: "incidents",
    create() {
      const observer = Promise.withResolvers<Observer>();
      return {
        start: (context) => observer.resolve(recordIncidents(context, maxIncidents)),
        offers: [observerKey.offer(observer.promise)],
      };
    },
  };
}
