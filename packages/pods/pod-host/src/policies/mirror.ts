import type { Catalog, CatalogEntry, Revision } from "@revoada/fabric";
import { keepWatching, keyAfter, Notifier, quietLogger, type TaskContext } from "@revoada/utils";
import type { KeyRange } from "@revoada/workload/internal/controller";

export interface MirrorOptions<Item> extends TaskContext {
  readonly catalog: Pick<Catalog, "range" | "watch">;
  readonly range: KeyRange;
  readonly parse: (text: string) => Item;
  readonly onChange: () => void;
}

const idOf = (key: Uint8Array): string => Buffer.from(key).toString("latin1");

/** Follows a range of keys until the signal aborts. Without a quorum it keeps what it has. */
export class Mirror<Item> {
  readonly #options: MirrorOptions<Item>;
  readonly #entries = new Map<string, { readonly revision: Revision; readonly item: Item | undefined }>();
  readonly #advanced = new Notifier();
  #revision = -1;

  constructor(options: MirrorOptions<Item>) {
    this.#options = options;
    // Others report a lost quorum.
    void keepWatching("failed to watch", { ...options, logger: quietLogger(options.logger) }, () => this.#follow());
  }

  /** In the order of their last change, without the empty values. Undefined before the first list. */
  items(): readonly Item[] | undefined {
    if (this.#revision < 0) return undefined;
    return [...this.#entries.values()].map(({ item }) => item).filter((item) => item !== undefined);
  }

  /** Resolves once the mirror has every write that was acknowledged before the call. */
  async catchUp(signal: AbortSignal): Promise<void> {
    const { revision, entries } = await this.#list(true, signal);
    const isEqual = (): boolean =>
      entries.length === this.#entries.size &&
      entries.every(({ key, modRevision }) => this.#entries.get(idOf(key))?.revision === modRevision);
    await this.#advanced.until(() => this.#revision >= revision || (this.#revision >= 0 && isEqual()), signal);
  }

  async #follow(): Promise<void> {
    const { catalog, range, signal } = this.#options;
    const { revision, entries } = await this.#list(false, signal);
    this.#entries.clear();
    for (const entry of entries.sort((a, b) => a.modRevision - b.modRevision)) this.#put(entry);
    this.#advance(revision);
    for await (const batch of catalog.watch({ ...range, fromRevision: (revision + 1) as Revision, signal })) {
      if (batch.type === "reset") return;
      if (batch.type === "progress") continue;
      for (const event of batch.events) {
        if (event.type === "put") this.#put(event.entry);
        else this.#entries.delete(idOf(event.key));
      }
      this.#advance(batch.revision);
    }
  }

  async #list(keysOnly: boolean, signal: AbortSignal): Promise<{ revision: Revision; entries: CatalogEntry[] }> {
    const { catalog, range, clock } = this.#options;
    const request = { ...range, keysOnly, count: false };
    let page = await catalog.range(request, { signal });
    const { revision } = page;
    const pages = [page.entries];
    for (let last = page.entries.at(-1); page.more && last !== undefined; last = page.entries.at(-1)) {
      await new Promise<void>((resolve) => clock.nextTurn(resolve));
      page = await catalog.range({ ...request, start: keyAfter(last.key), revision }, { signal, consistency: "stale" });
      pages.push(page.entries);
    }
    return { revision, entries: pages.flat() };
  }

  #put({ key, value, modRevision }: CatalogEntry): void {
    const item = value.length === 0 ? undefined : this.#options.parse(Buffer.from(value).toString());
    this.#entries.delete(idOf(key));
    this.#entries.set(idOf(key), { revision: modRevision, item });
  }

  #advance(revision: Revision): void {
    this.#revision = revision;
    this.#options.onChange();
    this.#advanced.notify();
  }
}
