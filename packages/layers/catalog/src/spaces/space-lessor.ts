import { isFabricError, type Metrics, type Term, type WaitOptions } from "@revoada/fabric";
import { decodeSpaceAnswer, encodeSpaceRequest } from "@revoada/fabric/internal";
import type { CatalogState } from "../core/records.ts";
import type { StoredSpace } from "../migrations/first-key-space/stored-space.ts";
import { type LeaseAct, Lessor, type LessorOptions, type TimedLease } from "../lessor.ts";

interface SpaceLessorOptions extends Pick<LessorOptions<string>, "clock" | "leadership" | "logger"> {
  readonly metrics: Metrics;
  readonly state: () => CatalogState;
  readonly owners: () => readonly string[];
  readonly stored: (owner: string) => StoredSpace;
  readonly ask: (owner: string, request: Uint8Array) => Promise<Uint8Array>;
}

const leasesPerTurn = 1_024;

function parse(lease: string): { readonly owner: string; readonly id: bigint } {
  const [owner, id] = lease.split("/") as [string, string];
  return { owner, id: BigInt(id) };
}

/** Times the leases of all spaces, which it knows as `owner/id`. It is apart from the catalog's lessor, whose expiries must not queue behind these. */
export class SpaceLessor {
  readonly #options: SpaceLessorOptions;
  readonly #lessor: Lessor<string>;
  /** The leases that a new leader has yet to time. Reading a million at once would cost it the lead. */
  #unread: Iterator<TimedLease<string>[], void> | undefined;

  constructor(options: SpaceLessorOptions) {
    this.#options = options;
    this.#lessor = new Lessor({
      ...options,
      leases: () => {
        this.#unread = this.#pages();
        return this.#nextPage(this.#unread);
      },
      find: (lease) => {
        const { owner, id } = parse(lease);
        return this.#timed(owner, [id])[0];
      },
      onCount: (count) => options.metrics.gauge("revoada_catalog_space_leases", count),
      expiry: (term, leases) => {
        const seen = options.state().revision;
        return async () => {
          await Promise.all(leases.map((lease) => this.#expire(lease, term, seen)));
        };
      },
    });
  }

  count(lease: string, act: LeaseAct, options: WaitOptions): Promise<number> {
    return this.#lessor.count(lease, act, options);
  }

  /** These leases were granted or have ended. */
  changed(owner: string, ids: readonly bigint[]): void {
    this.#lessor.changed(
      this.#timed(owner, ids),
      ids.map((id) => `${owner}/${id}`),
    );
  }

  startAnew(): void {
    this.#lessor.startAnew();
  }

  close(): void {
    this.#unread = undefined;
    this.#lessor.close();
  }

  #nextPage(pages: Iterator<TimedLease<string>[], void>): TimedLease<string>[] {
    const { clock, leadership, logger } = this.#options;
    const page = pages.next();
    if (page.done === true) return [];
    clock.nextTurn(() => {
      try {
        if (this.#unread === pages && leadership.term() !== undefined) this.#lessor.changed(this.#nextPage(pages), []);
      } catch (error) {
        logger.error("failed to read the leases of key spaces", { error });
      }
    });
    return page.value;
  }

  /** Each page is read from the newest state. */
  *#pages(): Generator<TimedLease<string>[], void, undefined> {
    for (const owner of this.#options.owners()) {
      for (let after: bigint | undefined; ;) {
        const ids = this.#options.stored(owner).leaseIds(after).take(leasesPerTurn).toArray();
        after = ids.at(-1);
        if (after === undefined) break;
        yield this.#timed(owner, ids);
      }
    }
  }

  /** Those of the leases that exist. */
  #timed(owner: string, ids: readonly bigint[]): TimedLease<string>[] {
    const space = this.#options.stored(owner);
    return ids.flatMap((id) => {
      const lease = space.lease(id);
      return lease === undefined ? [] : [{ id: `${owner}/${id}`, ttlMs: lease.ttlMs }];
    });
  }

  async #expire(lease: string, term: Term, seen: number): Promise<void> {
    const { owner, id } = parse(lease);
    try {
      decodeSpaceAnswer(
        "revision",
        await this.#options.ask(owner, encodeSpaceRequest({ type: "expire", id, term, seen })),
      );
    } catch (error) {
      if (!isFabricError(error, "CATALOG_LEASE_NOT_FOUND", "CATALOG_EXPIRY_REFUSED")) throw error;
    }
  }
}
