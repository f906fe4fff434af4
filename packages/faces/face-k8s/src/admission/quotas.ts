import type { CatalogObject, Clock, Revision } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import { chargeQuotas, quotaResource, type ResourceQuota } from "@revoada/workload/internal/controller";
import { objectOf } from "@revoada/workload/objects";
import { type KubeObject, mapAt, typed, untyped } from "../api/object.ts";
import { forbiddenStatus } from "../api/status.ts";
import { qualifiedPlural, resourceName } from "../kinds/kind.ts";
import type { Informer } from "../store/informer.ts";
import type { Freshness, Store } from "../store/store.ts";
import { type Commit, commitWithShared } from "../write/shared-state.ts";
import type { WriteTarget } from "../write/target.ts";
import { Turns } from "../write/turns.ts";

/** How long a write waits for the quota controller to compute the usage of a new quota. */
const maxStatusWaitMs = 5_000;
const statusPollMs = 50;

/** Enforces ResourceQuotas. */
export class Quotas {
  readonly #quotas: Informer;
  readonly #store: Store;
  readonly #clock: Clock;
  /** Writers of one namespace would otherwise keep conflicting on the quota's revision. */
  readonly #turns: Turns;

  constructor(quotas: Informer, store: Store, clock: Clock) {
    this.#quotas = quotas;
    this.#store = store;
    this.#clock = clock;
    this.#turns = new Turns(clock);
  }

  /** Calls `commit` with the quota updates that belong in the write's transaction. Rejects with a 403 if a quota is exceeded. */
  charge(
    target: WriteTarget,
    object: KubeObject | undefined,
    previous: KubeObject | undefined,
    commit: Commit,
  ): Promise<Revision | undefined> {
    const { kind, namespace, name, subresource } = target;
    const resource = qualifiedPlural(kind);
    const cached = this.#quotas
      .inNamespace(namespace)
      .filter((quota) => Object.keys(mapAt(quota, "spec", "hard")).some((entry) => quotaResource(entry) === resource));
    if (cached.length === 0 || object === undefined || subresource === "status") return commit([]);
    const chargeTo = (quotas: readonly ResourceQuota[]): ReturnType<typeof chargeQuotas> =>
      chargeQuotas(quotas, resource, typed(object), previous && typed(previous));
    // Most updates add no usage, so they need not wait for other writers.
    const estimate = previous && chargeTo(cached.map((quota) => typed(quota)));
    if (estimate !== undefined && "quotas" in estimate && estimate.quotas.length === 0) return commit([]);
    const attempt = (items: readonly CatalogObject[]): Promise<Revision | undefined> => {
      const charged = chargeTo(items.map((item) => objectOf(item)));
      if ("refusal" in charged) throw forbiddenStatus(resourceName(kind), name, charged.refusal);
      return commit(
        items.flatMap(({ ref, revision }) =>
          charged.quotas
            .filter(({ metadata }) => metadata.name === ref.name)
            .map((quota) => ({ ref, expect: revision, object: untyped(quota) })),
        ),
      );
    };
    return this.#turns.run(namespace, () => commitWithShared((freshness) => this.#read(target, freshness), attempt));
  }

  async #read({ namespace, signal }: WriteTarget, freshness: Freshness): Promise<readonly CatalogObject[]> {
    for (let waitedMs = 0; ; waitedMs += statusPollMs) {
      const { items } = await this.#store.snapshot(this.#quotas.kind, namespace, { freshness, signal });
      if (freshness === "any" || items.every(isComputed) || waitedMs >= maxStatusWaitMs) return items;
      await sleep(statusPollMs, { clock: this.#clock, signal });
    }
  }
}

function isComputed(item: CatalogObject): boolean {
  const { spec, status } = objectOf<ResourceQuota>(item);
  return Object.keys(spec?.hard ?? {}).every((name) => status?.used?.[name] !== undefined);
}
