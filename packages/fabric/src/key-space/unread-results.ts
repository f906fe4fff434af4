/* A replica applies a transaction without yielding, so it answers a step over a long range only with where its result can be read. */
import { FabricError } from "../errors.ts";
import {
  keySpaceLimits,
  type SpaceEntry,
  type SpaceOperation,
  type SpacePage,
  type SpaceQuery,
  type SpaceRange,
  type SpaceResult,
  type SpaceTransaction,
} from "../seams/key-space.ts";
import { keyAfter } from "../util/compare-bytes.ts";

/** A range as it was at a revision. */
export interface SpacePart extends SpaceRange {
  readonly revision: number;
}

/** The result of a step, as a replica gives it. The entries of an `unread` one are those of its parts, in order. */
export type SpaceStepAnswer =
  | Exclude<SpaceResult, { type: "txn" }>
  | { readonly type: "txn"; readonly succeeded: boolean; readonly results: readonly SpaceStepAnswer[] }
  | { readonly type: "unread"; readonly parts: readonly SpacePart[] };

interface Branch {
  readonly succeeded: boolean;
  readonly results: readonly SpaceStepAnswer[];
}

/** The memory of an entry beside its key and value. */
const heldEntryBytes = 512;

export function areRead(results: readonly SpaceStepAnswer[]): results is readonly SpaceResult[] {
  return results.every((one) => (one.type === "txn" ? areRead(one.results) : one.type !== "unread"));
}

/** Completes the results of one transaction. */
export class ResultReader {
  readonly #readPage: (query: SpaceQuery) => Promise<SpacePage>;
  #bytes = 0;

  constructor(readPage: (query: SpaceQuery) => Promise<SpacePage>) {
    this.#readPage = readPage;
  }

  async complete(transaction: SpaceTransaction, { succeeded, results }: Branch): Promise<SpaceResult[]> {
    const steps = succeeded ? transaction.then : transaction.else;
    const completed: SpaceResult[] = [];
    for (const [at, answer] of results.entries()) completed.push(await this.#resultOf(steps[at], answer));
    return completed;
  }

  async #resultOf(step: SpaceOperation | undefined, answer: SpaceStepAnswer): Promise<SpaceResult> {
    if (answer.type !== "txn" && answer.type !== "unread") return answer;
    if (answer.type === "txn" && step?.type === "txn") return { ...answer, results: await this.complete(step, answer) };
    if (answer.type === "txn" || step === undefined || step.type === "txn")
      throw new FabricError("CATALOG_INVALID_RESULT", "the results do not match the steps of the transaction");
    if (step.type === "get") return { type: "get", ...(await this.#read(answer.parts, step)) };
    const { entries, count } = await this.#read(answer.parts, step.previous === true ? {} : { limit: 0 });
    if (step.type === "delete") return { type: "delete", deleted: count, previous: entries };
    return entries[0] === undefined ? { type: "put" } : { type: "put", previous: entries[0] };
  }

  async #read(
    parts: readonly SpacePart[],
    { limit = Number.MAX_SAFE_INTEGER, keysOnly }: Pick<SpaceQuery, "limit" | "keysOnly">,
  ): Promise<Pick<SpacePage, "entries" | "count">> {
    const entries: SpaceEntry[] = [];
    let count = 0;
    for (const part of parts) {
      let page = await this.#readPage({ ...part, keysOnly, limit: limit - entries.length });
      count += page.count;
      for (;;) {
        for (const entry of page.entries) entries.push(this.#held(entry));
        const last = page.entries.at(-1);
        if (!page.more || last === undefined || entries.length >= limit) break;
        const key = keyAfter(last.key);
        page = await this.#readPage({ ...part, key, keysOnly, limit: limit - entries.length, count: false });
      }
    }
    return { entries, count };
  }

  #held(entry: SpaceEntry): SpaceEntry {
    this.#bytes += entry.key.length + entry.value.length + heldEntryBytes;
    if (this.#bytes <= keySpaceLimits.resultBytes) return entry;
    throw new FabricError("CATALOG_TOO_LARGE", `the results exceed the limit of ${keySpaceLimits.resultBytes} bytes`);
  }
}
