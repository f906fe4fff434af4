/**
 * Maps the items of an async iterable, at a fraction of the cost of an async generator.
 *
 * If `map` fails, the source is closed and the iteration rejects; it just ends if `signal` has aborted.
 * Concurrent calls of `next` get their items in order, but `map` may then run concurrently.
 */
export function mapAsync<From, To>(
  source: AsyncIterable<From>,
  map: (item: From) => To | Promise<To>,
  signal?: AbortSignal,
): AsyncIterable<To> {
  return {
    [Symbol.asyncIterator](): AsyncIterator<To, undefined> {
      const items = source[Symbol.asyncIterator]();
      const close = async (): Promise<IteratorReturnResult<undefined>> => {
        await items.return?.();
        return { done: true, value: undefined };
      };
      const fail = async (error: unknown): Promise<Step<To>> => {
        const end = await close();
        if (signal?.aborted === true) return end;
        throw error;
      };
      const mapStep = (step: IteratorResult<From>): Step<To> | Promise<Step<To>> => {
        if (step.done === true) return { done: true, value: undefined };
        try {
          const mapped = map(step.value);
          return mapped instanceof Promise ? mapped.then(stepOf, fail) : stepOf(mapped);
        } catch (error) {
          return fail(error);
        }
      };
      return { next: () => items.next().then(mapStep), return: close };
    },
  };
}

type Step<Item> = IteratorResult<Item, undefined>;

function stepOf<Item>(value: Item): Step<Item> {
  return { done: false, value };
}
