import type { Clock, Revision } from "@revoada/fabric";
import { chargeQuotas, objectOf, quotaResource, type ResourceQuota, sleep } from "@revoada/workload";
import { type KubeObject, mapAt, typed, untyped } from "../api/object.ts";
import { forbiddenStatus } from "../api/status.ts";
import { qualifiedPlural, resourceName } from "../kinds/kind.ts";
import type { Informer } from "../store/informer.ts";
import type { Store, StoreWrite } from "../store/store.ts";
import { KeyedLock } from "../write/keyed-lock.ts";
import type { WriteTarget } from "../write/writer.ts";

/** How long a write waits for the quota controller to compute the usage of a new quota. */
const maxStatusWaitMs = 5_000;
const statusPollMs = 50;

/** Enforces ResourceQuotas. */
export class Quotas {
  readonly #quotas: Informer;
  readonly #store: Store;
  readonly #clock: Clock;
  /** Writers of one namespace would otherwise keep conflicting on the quota's revision. */
  readonly #lock = new KeyedLock();

  constructor(quotas: Informer, store: Store, clock: Clock) {
    this.#quotas = quotas;
    this.#store = store;
    this.#clock = clock;
  }

  /** Calls `commit` with the quota updates that belong in the write's transaction. Rejects with a 403 if a quota is exceeded. */
  charge(
    target: WriteTarget,
    object: KubeObject | undefined,
    previous: KubeObject | undefined,
    commit: (writes: readonly StoreWrite[]) => Promise<Revision | undefined>,
  ): Promise<Revision | undefined> {
    const { kind, namespace, name, subresource } = target;
    const resource = qualifiedPlural(kind);
    const isLimited = this.#quotas
      .inNamespace(namespace)
      .some((quota) => Object.keys(mapAt(quota, "spec", "hard")).some((entry) => quotaResource(entry) === resource));
    if (!isLimited || object === undefined || subresource === "status") return commit([]);
    return this.#lock.run(namespace, async () => {
      const stored = await this.#read(target);
      const charged = chargeQuotas(
        stored.map(({ quota }) => quota),
        resource,
        typed(object),
        previous && typed(previous),
      );
      if ("refusal" in charged) throw forbiddenStatus(resourceName(kind), name, charged.refusal);
      return commit(
        stored.flatMap(({ ref, expect }) =>
          charged.quotas
            .filter(({ metadata }) => metadata.name === ref.name)
            .map((quota) => ({ ref, expect, object: untyped(quota) })),
        ),
      );
    });
  }

  async #read({
    namespace,
    signal,
  }: WriteTarget): Promise<readonly (Required<Omit<StoreWrite, "object">> & { readonly quota: ResourceQuota })[]> {
    for (let waitedMs = 0; ; waitedMs += statusPollMs) {
      const { items } = await this.#store.snapshot(this.#quotas.kind, namespace, { signal });
      const stored = items.map((item) => ({
        ref: item.ref,
        expect: item.revision,
        quota: objectOf<ResourceQuota>(item),
      }));
      const isComputed = stored.every(({ quota }) =>
        Object.keys(quota.spec?.hard ?? {}).every((name) => quota.status?.used?.[name] !== undefined),
      );
      if (isComputed || waitedMs >= maxStatusWaitMs) return stored;
      await sleep(statusPollMs, { clock: this.#clock, signal });
    }
  }
}
