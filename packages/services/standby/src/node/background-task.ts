import { TaskFailures } from "@revoada/utils";
import type { RoleContext } from "./role.ts";

/** Work of a role that its steps do not wait for. One run at a time; its failures are logged, and reach health if they last. */
export class BackgroundTask {
  readonly #work: () => Promise<void>;
  readonly #failures: TaskFailures;
  #running: Promise<void> | undefined;

  constructor(failure: string, { node, record, signal }: RoleContext, work: () => Promise<void>) {
    this.#work = work;
    this.#failures = new TaskFailures(failure, {
      clock: node.clock,
      logger: node.logger.child({ volume: record().id }),
      signal,
    });
  }

  /** Starts a run, or joins the current one. It never rejects. */
  run(): Promise<void> {
    this.#running ??= this.#attempt().finally(() => (this.#running = undefined));
    return this.#running;
  }

  async #attempt(): Promise<void> {
    try {
      await this.#work();
      this.#failures.clear();
    } catch (error) {
      this.#failures.record(error);
    }
  }
}
