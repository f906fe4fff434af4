import type { WaitOptions } from "@revoada/fabric";
import { onAbort } from "@revoada/utils";
import { CatalogOutcomeUnknownError } from "../errors.ts";

/** Commits requests as one command. It may answer only the first ones; the others have had no effect. */
type Commit = (requests: readonly Uint8Array[], options: WaitOptions) => Promise<readonly Uint8Array[]>;

interface Write {
  readonly request: Uint8Array;
  readonly options: WaitOptions;
  readonly resolve: (answer: Uint8Array) => void;
  readonly reject: (error: unknown) => void;
  release: (() => void) | undefined;
}

const maxWrites = 256;
const maxBytes = 262_144;

/** Proposes the writes to one space of one microtask checkpoint as one command. */
export class WriteQueue {
  readonly #commit: Commit;
  #writes: Write[] = [];
  #bytes = 0;

  constructor(commit: Commit) {
    this.#commit = commit;
  }

  add(request: Uint8Array, options: WaitOptions): Promise<Uint8Array> {
    return new Promise((resolve, reject) => this.#add({ request, options, resolve, reject, release: undefined }));
  }

  #add(write: Write): void {
    const { request, options, reject } = write;
    const { signal, timeoutMs } = options;
    if (signal?.aborted === true) return reject(signal.reason);
    write.release =
      signal && onAbort(signal, () => reject(new CatalogOutcomeUnknownError("write", { cause: signal.reason })));
    const isFull = this.#writes.length >= maxWrites || this.#bytes + request.length > maxBytes;
    if (isFull || this.#writes[0]?.options.timeoutMs !== timeoutMs) void this.#flush();
    if (this.#writes.push(write) === 1) void Promise.resolve().then(() => this.#flush());
    this.#bytes += request.length;
  }

  async #flush(): Promise<void> {
    const writes = this.#writes;
    if (writes[0] === undefined) return;
    const { timeoutMs } = writes[0].options;
    [this.#writes, this.#bytes] = [[], 0];
    try {
      const answers = await this.#commit(
        writes.map(({ request }) => request),
        timeoutMs === undefined ? {} : { timeoutMs },
      );
      for (const [at, write] of writes.entries()) {
        write.release?.();
        const answer = answers[at];
        if (answer === undefined) this.#add(write);
        else write.resolve(answer);
      }
    } catch (error) {
      for (const { release, reject } of writes) {
        release?.();
        reject(error);
      }
    }
  }
}
