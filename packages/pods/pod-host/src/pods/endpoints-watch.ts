import type { ObjectCatalog } from "@revoada/fabric";
import type { ServiceIndex } from "@revoada/pod-network";
import type { TaskContext } from "@revoada/utils";
import { Informer } from "@revoada/workload/controller";
import { isDecodable } from "@revoada/workload/internal/controller";

/** A new Service gets its first slice within this time. */
const graceMs = 1_000;

type Context = TaskContext & { readonly objects: ObjectCatalog };

/**
 * Feeds Endpoints into the index, but only while a Service lacks EndpointSlices. One such object lists all pods of its Service, and each node would
 * receive it whenever one of them changes.
 */
export class EndpointsWatch {
  readonly #context: Context;
  readonly #index: ServiceIndex;
  readonly #onChange: () => void;
  #stop: (() => void) | undefined;
  #isFirst = true;

  constructor(context: Context, index: ServiceIndex, onChange: () => void) {
    this.#context = context;
    this.#index = index;
    this.#onChange = onChange;
    context.signal.addEventListener("abort", () => this.#stop?.(), { once: true });
  }

  /** Starts or stops the watch. The first call waits for the Endpoints, on which the rules of the previous process may rest. */
  async adjust(): Promise<void> {
    const isFirst = this.#isFirst;
    this.#isFirst = false;
    if (!this.#index.needsEndpoints || this.#context.signal.aborted) {
      this.#stop?.();
      this.#stop = undefined;
    } else if (isFirst) await this.#start().synced();
    else this.#stop ??= this.#context.clock.schedule(graceMs, () => void this.#start());
  }

  #start(): Informer {
    const stopping = new AbortController();
    const context = { ...this.#context, signal: stopping.signal };
    const informer = new Informer(context, [{ group: "", kind: "Endpoints" }], undefined, isDecodable);
    const unsubscribe = informer.onChange((changes) => {
      for (const change of changes)
        this.#index.replace(change.previous, change.type === "put" ? change.object : undefined);
      this.#onChange();
    });
    this.#stop = () => {
      unsubscribe();
      stopping.abort();
      for (const object of informer.list()) this.#index.replace(object, undefined);
    };
    return informer;
  }
}
