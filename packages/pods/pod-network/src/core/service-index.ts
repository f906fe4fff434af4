import { text } from "./fields.ts";
import { isOwnService, type NetworkObject, readServices, type Service, serviceKey } from "./services.ts";

/**
 * Maintains the result of {@link readServices} as objects change. Services whose objects are unchanged keep their identity, which lets the
 * firewall reuse their rules.
 *
 * `revoada apply` stores a Service without its addresses. Its previous version stays in force until the controller has restored them.
 */
export class ServiceIndex {
  /** The objects of each Service, by its key. */
  readonly #objects = new Map<string, readonly NetworkObject[]>();
  readonly #changed = new Set<string>();
  readonly #withoutSlices = new Set<string>();
  /** Sorted by key. */
  readonly #services: Service[] = [];

  /** True while a Service has no EndpointSlice. The Endpoints of all others are ignored. */
  get needsEndpoints(): boolean {
    return this.#withoutSlices.size > 0;
  }

  /** Records a change of a Service, EndpointSlice or Endpoints. `previous` is undefined for a new object, `next` for a deleted one. */
  replace(previous: NetworkObject | undefined, next: NetworkObject | undefined): void {
    if (previous !== undefined) this.#set(previous, []);
    if (next !== undefined) this.#set(next, [next]);
  }

  /** Reads at most `limit` changed Services, and returns true if none is left. Spreads the work of `list` over several calls. */
  readChanges(limit: number): boolean {
    for (const key of this.#changed.values().take(limit)) {
      this.#changed.delete(key);
      this.#read(key);
    }
    return this.#changed.size === 0;
  }

  /** The current Services. Later changes do not affect the result. */
  list(): readonly Service[] {
    this.readChanges(Infinity);
    return [...this.#services];
  }

  #set(object: NetworkObject, replacement: readonly NetworkObject[]): void {
    const key = serviceKey(object);
    const { kind, name } = object.ref;
    const others = this.#objects.get(key)?.filter(({ ref }) => ref.kind !== kind || ref.name !== name) ?? [];
    if (others.length + replacement.length === 0) this.#objects.delete(key);
    else this.#objects.set(key, others.concat(replacement));
    this.#changed.add(key);
    if (lacksSlices(this.#objects.get(key) ?? [])) this.#withoutSlices.add(key);
    else this.#withoutSlices.delete(key);
  }

  #read(key: string): void {
    const at = this.#positionOf(key);
    const found = this.#services[at];
    const previous = found !== undefined && keyOf(found) === key ? found : undefined;
    const next = readServices(this.#objects.get(key) ?? []).map((service) =>
      previous !== undefined && lacksAddress(service) ? { ...previous, endpoints: service.endpoints } : service,
    );
    this.#services.splice(at, previous === undefined ? 0 : 1, ...next);
  }

  #positionOf(key: string): number {
    let low = 0;
    let high = this.#services.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (keyOf(this.#services[middle] as Service) < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function keyOf({ namespace, name }: Service): string {
  return `${namespace}/${name}`;
}

function lacksSlices(objects: readonly NetworkObject[]): boolean {
  if (objects.some(({ ref }) => ref.kind === "EndpointSlice")) return false;
  return objects.some((object) => isOwnService(object) && text(object.value, "spec", "type") !== "ExternalName");
}

function lacksAddress({ clusterIp, isHeadless, externalName }: Service): boolean {
  return clusterIp === undefined && !isHeadless && externalName === undefined;
}
