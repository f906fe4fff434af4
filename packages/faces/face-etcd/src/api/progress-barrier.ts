import { Notifier, waitAtMost, type WaitContext } from "@revoada/utils";

/** etcd does not answer a progress request while a watcher catches up. Clients ask again. */
const catchUpMs = 1_000;

interface Follower {
  readonly reached: number;
  readonly startRevision: number;
  requestProgress(): void;
}

/**
 * Places the answer to a progress request in a stream. Clients resume every watch of the stream after the revision that it names. So it must follow all
 * events up to that revision, or they would be lost, and precede all later ones, or they would be repeated.
 */
export class ProgressBarrier {
  readonly #context: WaitContext;
  readonly #changed = new Notifier();
  #behind = new Set<Follower>();
  #target = Infinity;
  #highestSent = 0;

  constructor(context: WaitContext) {
    this.#context = context;
  }

  /** Calls `send` once no answer for an earlier revision is due. */
  async pass(revision: number, send: () => void): Promise<void> {
    while (revision > this.#target) await this.#changed.next();
    this.#highestSent = Math.max(this.#highestSent, revision);
    send();
  }

  advanced(watcher: Follower): void {
    if (watcher.reached >= this.#target) this.remove(watcher);
  }

  remove(watcher: Follower): void {
    if (this.#behind.delete(watcher) && this.#behind.size === 0) this.#changed.notify();
  }

  /** Calls `send` with `current` or a later revision, if all watchers reach it in time. One call at a time. */
  async report(watchers: readonly Follower[], current: number, send: (revision: number) => void): Promise<void> {
    const target = Math.max(current, this.#highestSent);
    if (watchers.length === 0 || watchers.some(({ startRevision }) => startRevision > target + 1)) return;
    this.#target = target;
    this.#behind = new Set(watchers.filter(({ reached }) => reached < target));
    for (const watcher of this.#behind) watcher.requestProgress();
    if (this.#behind.size > 0) await waitAtMost(catchUpMs, this.#changed.next(), this.#context);
    if (this.#behind.size === 0) send(target);
    this.#behind.clear();
    this.#target = Infinity;
    this.#changed.notify();
  }
}
