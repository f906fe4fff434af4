import type { ObjectCatalog, ResourceRef, Revision } from "@revoada/fabric";
import type { PodSources } from "../../core/agent/environment.ts";
import { referencedSources } from "../../core/agent/volume-files.ts";
import { changedRef } from "../../faces/informer.ts";
import { objectOf, refTo } from "../../helpers/objects.ts";
import { keepWatching, type TaskContext } from "../../helpers/retry.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";

export interface SourceConsumer {
  readonly pod: Pod;
  /** Called when one of the pod's sources may have changed. */
  refresh(): void;
}

/** The watch of one kind in one namespace. */
interface SourceWatch {
  readonly stop: AbortController;
  /** The names that each consumer refers to. */
  readonly consumers: Map<SourceConsumer, ReadonlySet<string>>;
}

/** Reads the ConfigMaps and Secrets of pods. Watches a kind in a namespace only while a pod on this node refers to it. */
export class SourceReader {
  readonly #objects: ObjectCatalog;
  readonly #context: TaskContext;
  readonly #watches = new Map<string, SourceWatch>();

  constructor(objects: ObjectCatalog, context: TaskContext) {
    this.#objects = objects;
    this.#context = context;
  }

  /** Leaves out missing objects, and subscribes the consumer until `forget`. */
  async read(consumer: SourceConsumer): Promise<PodSources> {
    const names = referencedSources(consumer.pod);
    const [configMaps, secrets] = await Promise.all([
      this.#read("ConfigMap", names.configMaps, consumer),
      this.#read("Secret", names.secrets, consumer),
    ]);
    return { configMaps, secrets };
  }

  forget(consumer: SourceConsumer): void {
    for (const [key, { stop, consumers }] of this.#watches) {
      consumers.delete(consumer);
      if (consumers.size > 0) continue;
      stop.abort();
      this.#watches.delete(key);
    }
  }

  async #read(
    kind: string,
    names: ReadonlySet<string>,
    consumer: SourceConsumer,
  ): Promise<ReadonlyMap<string, KubernetesObject>> {
    const { namespace = "" } = consumer.pod.metadata;
    if (names.size > 0) this.#watchOf(kind, namespace).consumers.set(consumer, names);
    const refs = [...names].map((name) => refTo({ apiVersion: "v1", kind }, name, namespace));
    const found = await Promise.all(refs.map((ref) => this.#objects.get(ref)));
    return new Map(found.filter((object) => object !== undefined).map((object) => [object.ref.name, objectOf(object)]));
  }

  #watchOf(kind: string, namespace: string): SourceWatch {
    const key = `${kind}/${namespace}`;
    const known = this.#watches.get(key);
    if (known !== undefined) return known;
    const watch: SourceWatch = { stop: new AbortController(), consumers: new Map() };
    const signal = AbortSignal.any([this.#context.signal, watch.stop.signal]);
    const selector = { group: "", kind, namespace };
    this.#watches.set(key, watch);
    void keepWatching(`failed to watch ${kind}s`, { ...this.#context, signal }, async () => {
      const { revision } = await this.#objects.list(selector, { limit: 1, count: false, signal });
      // Covers changes between the consumers' last read and this revision.
      for (const consumer of watch.consumers.keys()) consumer.refresh();
      for await (const batch of this.#objects.watch(selector, { fromRevision: (revision + 1) as Revision, signal }))
        for (const change of batch.type === "changes" ? batch.changes : []) notify(watch, changedRef(change));
    });
    return watch;
  }
}

function notify({ consumers }: SourceWatch, { name }: ResourceRef): void {
  for (const [consumer, names] of consumers) if (names.has(name)) consumer.refresh();
}
