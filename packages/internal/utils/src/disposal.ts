import { ignore } from "@revoada/fabric/internal/util";

/** Disposes of a stack. Rejects with the first failure itself, because a `SuppressedError` has neither its code nor its message. */
export async function disposeAll(stack: AsyncDisposableStack): Promise<void> {
  try {
    await stack.disposeAsync();
  } catch (error) {
    let first = error;
    while (first instanceof SuppressedError) first = first.suppressed;
    throw first;
  }
}

/** Like `stack.defer`, for a start that a stop can overtake: a disposed stack would throw, so the action runs at once. */
export function deferOrRun(stack: AsyncDisposableStack, action: () => PromiseLike<void> | void): void {
  if (stack.disposed) void Promise.resolve(action()).catch(ignore("the owner has stopped"));
  else stack.defer(action);
}

/** Like `stack.use`, for a start that a stop can overtake. See {@link deferOrRun}. */
export function useOrDispose<T extends AsyncDisposable>(stack: AsyncDisposableStack, resource: T): T {
  deferOrRun(stack, () => resource[Symbol.asyncDispose]());
  return resource;
}
