/** Names an API that a service offers, and carries its type. Keys with the same name are the same key. */
export interface ServiceKey<Api> {
  readonly name: string;
  /** Pairs the key with its API, for a service's `offers`. */
  offer(api: Api): ServiceOffer<Api>;
}

/** An API under the name of its key. */
export interface ServiceOffer<Api = unknown> {
  readonly name: string;
  readonly api: Api;
}

/**
 * Makes the key of an API. Names that begin with `revoada.` are reserved.
 *
 * @example
 * ```ts
 * export const lampsKey: ServiceKey<Lamps> = serviceKey("lamps");
 * await node.service(lampsKey).list();
 * ```
 */
export function serviceKey<Api>(name: string): ServiceKey<Api> {
  return { name, offer: (api) => ({ name, api }) };
}
