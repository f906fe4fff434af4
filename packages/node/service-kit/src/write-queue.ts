/** Orders the updates of one record on one node, which would otherwise overtake each other until one gives up. */
import { isFabricError } from "@revoada/fabric";
import { ignore, unlessAborted } from "@revoada/utils";

/** By a node's catalog and the record's name: settles when the next write may start. */
const tails = new WeakMap<object, Map<string, Promise<unknown>>>();

/** Without a quorum, each waiter would also sit through the deadlines of all before it. So such a failure starts them all. */
function rethrowOutage(error: unknown): void {
  if (isFabricError(error) && error.retryable && error.code !== "CATALOG_CONFLICT") throw error;
}

/** Runs `write` after the earlier ones of that name, so it must not await a later one. The signal ends the wait. */
export function queueWrite<Result>(
  { catalog, signal }: { readonly catalog: object; readonly signal?: AbortSignal | undefined },
  name: string,
  write: () => Promise<Result>,
): Promise<Result> {
  const byName = tails.get(catalog) ?? new Map<string, Promise<unknown>>();
  const before = byName.get(name) ?? Promise.resolve();
  const turn = before.catch(ignore("the earlier writer gets its error"));
  const result = (signal === undefined ? turn : unlessAborted(turn, signal)).then(write);
  const tail = before.then(() => result.catch(rethrowOutage));
  tails.set(catalog, byName.set(name, tail));
  const forget = (): void => {
    if (byName.get(name) === tail) byName.delete(name);
  };
  void tail.then(forget, forget);
  return result;
}
