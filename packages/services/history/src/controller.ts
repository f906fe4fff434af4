/** Watches the projects on the leader. While nothing changes, it neither reads nor writes. */
import type { CatalogObject, ObjectChange, ResourceRef, Revision } from "@revoada/fabric";
import { recordOf } from "@revoada/standby/internal";
import { keepWatching, Notifier } from "@revoada/utils";
import { changedRef, WorkQueue } from "@revoada/workload/controller";
import { historyGroup, standbyKind } from "@revoada/workload/internal/objects";
import { namespaceKinds } from "./core/kinds.ts";
import { Timeline } from "./core/timeline.ts";
import { findNamespaces, marksProject } from "./first-use.ts";
import type { HistoryHost } from "./host.ts";
import { reconcile } from "./requests.ts";
import { Store } from "./store.ts";

const watched = [...namespaceKinds, { group: historyGroup }, standbyKind];

function isVolume({ group, kind }: ResourceRef): boolean {
  return group === standbyKind.group && kind === standbyKind.kind;
}

class Controller {
  readonly #host: HistoryHost;
  readonly #queue: WorkQueue;
  readonly #timeline = new Timeline();
  readonly #advanced = new Notifier();
  #namespaces = new Set<string>();
  /** By a volume's id: the part of its record that matters here. The rest changes with each copy. */
  readonly #histories = new Map<string, string>();

  constructor(host: HistoryHost) {
    this.#host = host;
    const revisionAt = async (timeMs: number, seenRevision: number): Promise<number | undefined> => {
      await this.#advanced.until(() => this.#timeline.revision >= seenRevision, host.signal);
      return this.#timeline.revisionAt(timeMs);
    };
    this.#queue = new WorkQueue(host, (namespace) =>
      reconcile({ host, namespace, store: new Store(host, namespace) }, revisionAt),
    );
  }

  async watch(): Promise<void> {
    const { objects, clock, signal } = this.#host;
    const { revision, namespaces } = await findNamespaces(this.#host);
    this.#namespaces = namespaces;
    this.#histories.clear();
    this.#timeline.restart(clock.wallMs(), revision);
    this.#advanced.notify();
    for (const namespace of namespaces) this.#queue.add(namespace);
    const fromRevision = (revision + 1) as Revision;
    const ignores = ({ ref }: CatalogObject): boolean => !isVolume(ref) && !this.#isOfProject(ref);
    for await (const batch of objects.watch({}, { fromRevision, signal, within: watched, ignores, previous: false })) {
      const changes = batch.type === "changes" ? batch.changes : [];
      const isRelevant = changes.map((change) => this.#note(change)).includes(true);
      this.#timeline.advance(batch.revision, isRelevant ? clock.wallMs() : undefined);
      this.#advanced.notify();
    }
  }

  #isOfProject(ref: ResourceRef): boolean {
    return ref.namespace !== undefined && (marksProject(ref) || this.#namespaces.has(ref.namespace));
  }

  /** Returns true if it may have changed a project's objects. */
  #note(change: ObjectChange): boolean {
    const ref = changedRef(change);
    const { namespace } = ref;
    if (isVolume(ref)) this.#noteVolume(change);
    if (namespace === undefined || !this.#isOfProject(ref)) return false;
    this.#namespaces.add(namespace);
    if (marksProject(ref) || ref.kind === "PersistentVolumeClaim") this.#queue.add(namespace);
    return ref.group !== historyGroup;
  }

  #noteVolume(change: ObjectChange): void {
    const record = change.type === "put" ? recordOf(change.object) : undefined;
    if (record === undefined) return void this.#histories.delete(changedRef(change).name);
    const { id, claim, history, lastRollback, isSearching, settings, shortened } = record;
    const text = JSON.stringify([history, lastRollback, isSearching, settings, shortened]);
    if (this.#histories.get(id) === text) return;
    this.#histories.set(id, text);
    if (this.#namespaces.has(claim.namespace)) this.#queue.add(claim.namespace);
  }
}

/** Runs until the host's signal aborts. */
export function runController(host: HistoryHost): Promise<void> {
  const controller = new Controller(host);
  return keepWatching("failed to watch the Compose projects", host, () => controller.watch());
}
