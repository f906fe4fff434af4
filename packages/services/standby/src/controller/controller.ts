import type { CatalogObject } from "@revoada/fabric";
import type { ClaimName } from "@revoada/pod-host/internal/volumes";
import { ignore, whenAborted } from "@revoada/utils";
import { WorkQueue } from "@revoada/workload/controller";
import { EventWriter } from "@revoada/workload/internal/controller";
import { type PersistentVolumeClaim, standbyKind, standbyProvisioner } from "@revoada/workload/internal/objects";
import type { StandbyHost } from "../host.ts";
import type { Peers } from "../peers.ts";
import { recordRef } from "../records.ts";
import { hasOpenRequest } from "../requests.ts";
import { ClusterCache, typed } from "./cluster-cache.ts";
import type { ControllerContext } from "./context.ts";
import { hasLostSession, membersOf } from "./members.ts";
import { Observer } from "./observer.ts";
import { awaitsVolume, provision } from "./provision.ts";
import { reconcile } from "./reconcile.ts";

function claimNamed(key: string): ClaimName {
  const [namespace = "", name = ""] = key.split("/");
  return { namespace, name };
}

/**
 * Decides on all standby volumes, until its host's signal aborts.
 *
 * It runs on the leader, which every node knows and which needs no lease. Each write expects the record that it has read, so a former leader does
 * no harm.
 */
export class Controller {
  readonly #context: ControllerContext;
  readonly #volumes: WorkQueue;
  readonly #claims: WorkQueue;
  /** Apart from new claims, which must not wait for a conversion. */
  readonly #requests: WorkQueue;
  #awaySinceMs = new Map<string, number>();
  #sessionless: ReadonlySet<string> = new Set();

  constructor(
    host: StandbyHost,
    peers: Peers,
    { sessionTtlMs, handOver, serveClaim }: Pick<ControllerContext, "sessionTtlMs" | "handOver" | "serveClaim">,
  ) {
    const { objects, clock, logger, nodes, signal } = host;
    const events = new EventWriter(objects, clock, logger);
    const cache = new ClusterCache(host);
    const context: ControllerContext = {
      ...host,
      cache,
      newPrimaries: new Map(),
      // A primary without a session would never close its term, so it counts as silent.
      peers: {
        reports: (names, record) =>
          peers.reports(
            [...names].filter((name) => !hasLostSession(cache, name)),
            record,
          ),
      },
      sessionTtlMs,
      handOver,
      hurry: ({ id, sizeBytes }, node) =>
        void peers.ask(node, { verb: "copy-now", id, sizeBytes }).catch(ignore("it copies at the end of its interval")),
      awayMs: (node) => clock.monotonicMs() - (this.#awaySinceMs.get(node) ?? clock.monotonicMs()),
      event: (record) => events.record({ ...record, component: standbyProvisioner }),
    };
    const observer = new Observer(context);
    this.#context = context;
    this.#volumes = new WorkQueue(host, (id) => reconcile(context, observer, id));
    this.#claims = new WorkQueue(host, (key) => provision(context, claimNamed(key)));
    this.#requests = new WorkQueue(host, async (key) => serveClaim?.(claimNamed(key), signal));
    context.cache.informer.onChange((changes) => {
      for (const change of changes) {
        if (change.previous !== undefined) this.#onObject(change.previous);
        if (change.type === "put") this.#onObject(change.object);
      }
    });
    this.#onNodes();
    const unsubscribe = nodes.onChange(() => this.#onNodes());
    whenAborted(signal, () => {
      unsubscribe();
      events.close();
    });
  }

  /** A node has news about a volume. */
  look(id: string): void {
    if (this.#context.cache.informer.get(recordRef(id)) !== undefined) this.#volumes.add(id);
  }

  #onObject(stored: CatalogObject): void {
    const { kind, namespace, name } = stored.ref;
    if (kind === "Node" && hasLostSession(this.#context.cache, name) !== this.#sessionless.has(name)) this.#onNodes();
    if (kind === "PersistentVolumeClaim" && awaitsVolume(typed(stored).object))
      this.#claims.add(`${namespace}/${name}`);
    if (kind === "PersistentVolumeClaim") this.#noteRequest(typed(stored).object);
    if (kind === "PersistentVolume") this.#noteRequest(this.#context.cache.claimOf(typed(stored).object)?.object);
    for (const id of this.#context.cache.idsAffectedBy(stored)) if (id !== undefined) this.#volumes.add(id);
  }

  #noteRequest(claim: PersistentVolumeClaim | undefined): void {
    if (claim === undefined) return;
    const volume = this.#context.cache.get({ kind: "PersistentVolume", name: claim.spec?.volumeName ?? "" });
    if (hasOpenRequest(claim, volume?.object)) this.#requests.add(`${claim.metadata.namespace}/${claim.metadata.name}`);
  }

  #onNodes(): void {
    const { clock, cache } = this.#context;
    const away = membersOf(this.#context).filter(({ isAlive }) => !isAlive);
    this.#sessionless = new Set(away.map(({ name }) => name).filter((name) => hasLostSession(cache, name)));
    this.#awaySinceMs = new Map(away.map(({ name }) => [name, this.#awaySinceMs.get(name) ?? clock.monotonicMs()]));
    for (const { ref } of cache.informer.ofKind(standbyKind.kind)) this.#volumes.add(ref.name);
  }
}
