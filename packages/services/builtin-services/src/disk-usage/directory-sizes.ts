import type { ServiceHost } from "@revoada/fabric";
import { fieldOf, waitAtMost } from "@revoada/utils";
import { measureDirectories } from "@revoada/workload/internal/agent";

const waitMs = 3_000;
/** Enough that a few large directories do not hold up the small ones. */
const maxRuns = 8;

/** Measures directories with `du`. A measurement that is late goes on, and its result answers the next question. */
export class DirectorySizes {
  readonly #host: Pick<ServiceHost, "clock" | "signal">;
  readonly #sizes = new Map<string, number>();
  /** By each path that is queued or being measured. */
  readonly #pending = new Map<string, Promise<void>>();
  readonly #queue: (() => Promise<void>)[] = [];
  #runs = 0;

  constructor(host: Pick<ServiceHost, "clock" | "signal">) {
    this.#host = host;
  }

  /** Each group takes one run of `du`. The result lacks the paths that have never been measured in time. One that is missing has 0 bytes. */
  async measure(groups: readonly (readonly string[])[]): Promise<ReadonlyMap<string, number>> {
    for (const group of groups) this.#enqueue(group.filter((path) => !this.#pending.has(path)));
    const paths = new Set(groups.flat());
    await waitAtMost(waitMs, Promise.all([...paths].flatMap((path) => this.#pending.get(path) ?? [])), this.#host);
    for (const path of this.#sizes.keys()) if (!paths.has(path)) this.#sizes.delete(path);
    return new Map(this.#sizes);
  }

  #enqueue(paths: readonly string[]): void {
    if (paths.length === 0) return;
    const done = Promise.withResolvers<void>();
    for (const path of paths) this.#pending.set(path, done.promise);
    this.#queue.push(async () => {
      const sizes = await this.#run(paths);
      for (const path of paths) {
        if (sizes !== undefined) this.#sizes.set(path, sizes.get(path) ?? 0);
        this.#pending.delete(path);
      }
      done.resolve();
    });
    if (this.#runs < maxRuns) void this.#work();
  }

  async #work(): Promise<void> {
    this.#runs += 1;
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) await next();
    this.#runs -= 1;
  }

  /** Undefined if `du` has not run to its end. It exits with 1 if all paths are missing. */
  async #run(paths: readonly string[]): Promise<ReadonlyMap<string, number> | undefined> {
    try {
      return await measureDirectories(paths, "bytes", this.#host.signal);
    } catch (error) {
      return fieldOf((error as Error).cause, "code") === 1 ? new Map() : undefined;
    }
  }
}
