import type { ContentHash } from "@revoada/fabric";
import { unlessAborted } from "@revoada/utils";
import type { FetchOptions } from "../api.ts";
import { ContentError } from "../errors.ts";
import type { BlobFile } from "../store/blob-file.ts";
import type { FetchContext } from "./context.ts";
import { Download } from "./download.ts";

/** One caller's use of a blob. It pins the blob, and starts or joins its download when data is missing. */
export interface BlobHandle {
  /** Waits until a group is stored, or without one, until the hash tree is. */
  waitFor(group?: number): Promise<BlobFile>;
  /** Waits until the blob is complete and durable. */
  complete(): Promise<BlobFile>;
  /** Unpins the blob, and cancels the download if no other handle is open. */
  close(): void;
}

/** The downloads of a node, at most one per blob. */
export class Downloads {
  readonly #context: FetchContext;
  readonly #downloads = new Map<ContentHash, { readonly download: Download; readonly users: Set<object> }>();
  readonly #running = new Set<Download>();

  constructor(context: FetchContext) {
    this.#context = context;
  }

  isFetching(hash: ContentHash): boolean {
    return this.#downloads.has(hash);
  }

  open(hash: ContentHash, options: FetchOptions & { readonly signal: AbortSignal }): BlobHandle {
    const { store } = this.#context;
    const { signal, from = [], onProgress } = options;
    const unpin = store.pin(hash);
    const until = async (isReady: (file: BlobFile) => boolean, group?: number): Promise<BlobFile> => {
      for (;;) {
        signal.throwIfAborted();
        const file = await store.file(hash);
        if (file !== undefined) onProgress?.(file.storedBytes, file.tree.size);
        if (file !== undefined && isReady(file)) return file;
        joined = joined?.hasSucceeded === false ? joined : this.#join(hash, handle);
        joined.addSources(from);
        if (group !== undefined) joined.prioritize(group);
        await joined.progress(signal);
      }
    };
    let joined: Download | undefined;
    const handle: BlobHandle = {
      waitFor: (group) => until((file) => group === undefined || file.has(group), group),
      async complete() {
        const file = await until(({ missingGroups }) => missingGroups === 0);
        if (joined !== undefined) await unlessAborted(joined.done, signal);
        await store.updateState(file);
        return file;
      },
      close: () => {
        store.touch(hash);
        unpin();
        const shared = this.#downloads.get(hash);
        if (shared?.users.delete(handle) === true && shared.users.size === 0) shared.download.cancel(cancelled());
      },
    };
    return handle;
  }

  async close(): Promise<void> {
    for (const download of this.#running) download.cancel(cancelled());
    await Promise.allSettled(Array.from(this.#running, ({ done }) => done));
  }

  #join(hash: ContentHash, user: object): Download {
    let shared = this.#downloads.get(hash);
    if (shared?.download.isActive !== true) {
      const download = new Download(hash, this.#context);
      const forget = (): void => {
        this.#running.delete(download);
        if (this.#downloads.get(hash)?.download === download) this.#downloads.delete(hash);
      };
      download.done.then(forget, forget);
      shared = { download, users: new Set() };
      this.#downloads.set(hash, shared);
      this.#running.add(download);
    }
    shared.users.add(user);
    return shared.download;
  }
}

function cancelled(): ContentError {
  return new ContentError("CONTENT_CLOSED", "the download was cancelled");
}
