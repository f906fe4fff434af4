interface Subscription {
  readonly listener: () => void;
  /** Position in the group, or -1 once it was removed. */
  index: number;
}

/** The subscriptions to one signal. They share an event listener, because `addEventListener` is slow and linear in the number of listeners. */
class AbortGroup {
  readonly #signal: AbortSignal;
  readonly #isPermanent: boolean;
  readonly #subscriptions: Subscription[] = [];

  constructor(signal: AbortSignal, isPermanent: boolean) {
    this.#signal = signal;
    this.#isPermanent = isPermanent;
    signal.addEventListener("abort", this.#notify);
    groups.set(signal, this);
  }

  add(listener: () => void): () => void {
    const subscription = { listener, index: this.#subscriptions.length };
    this.#subscriptions.push(subscription);
    return () => this.#remove(subscription);
  }

  readonly #notify = (): void => {
    for (const subscription of [...this.#subscriptions]) if (subscription.index >= 0) subscription.listener();
  };

  #remove(subscription: Subscription): void {
    if (subscription.index < 0) return;
    const last = this.#subscriptions.pop() as Subscription;
    if (last !== subscription) {
      last.index = subscription.index;
      this.#subscriptions[last.index] = last;
    }
    subscription.index = -1;
    if (this.#isPermanent || this.#subscriptions.length > 0) return;
    // Node does not collect the signals of `AbortSignal.any` and `timeout` while they have a listener.
    this.#signal.removeEventListener("abort", this.#notify);
    groups.delete(this.#signal);
  }
}

const groups = new WeakMap<AbortSignal, AbortGroup>();

/** Calls `listener` when `signal` aborts, unless the returned function was called before. Does not call it for a signal that is already aborted. */
export function onAbort(signal: AbortSignal, listener: () => void): () => void {
  return (groups.get(signal) ?? new AbortGroup(signal, false)).add(listener);
}

/** Creates a controller that serves many calls in turn, until it is aborted. {@link onAbort} is cheapest on its signal. */
export function reusableAbortController(): AbortController {
  const controller = new AbortController();
  // oxlint-disable-next-line no-new -- it registers itself
  new AbortGroup(controller.signal, true);
  return controller;
}

/** Calls `listener` when the signal aborts, or at once if it already has. Returns a function that removes the listener. */
export function whenAborted(signal: AbortSignal, listener: () => void): () => void {
  if (signal.aborted) listener();
  return onAbort(signal, listener);
}

/** Waits for a promise, but rejects as soon as the signal aborts. The work itself is not stopped. */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const remove = whenAborted(signal, () => reject(signal.reason as Error));
    promise.finally(remove).then(resolve, reject);
  });
}
