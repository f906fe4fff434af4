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
  readonly #inPages: boolean;
  #bytes = 0;

  constructor(readPage: (query: SpaceQuery) => Promise<SpacePage>, inPages: boolean) {
    this.#inPages = inPages;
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
    const { parts } = answer;
    const query = step.type === "get" ? step : { limit: step.previous === true ? undefined : 0 };
    const pages = (): AsyncIterable<readonly SpaceEntry[]> => this.#pages(parts, query);
    const later = this.#inPages && step.type !== "put" && query.limit !== 0 ? { pages } : undefined;
    const entries: SpaceEntry[] = [];
    if (later === undefined) for await (const page of pages()) for (const one of page) entries.push(this.#held(one));
    if (step.type === "put") return entries[0] === undefined ? { type: "put" } : { type: "put", previous: entries[0] };
    let count = 0;
    for (const part of parts) count += (await this.#readPage({ ...part, limit: 0 })).count;
    if (step.type === "get") return { type: "get", entries, count, ...later };
    return { type: "delete", deleted: count, previous: entries, ...later };
  }

  async *#pages(
    parts: readonly SpacePart[],
    { limit = Number.MAX_SAFE_INTEGER, keysOnly }: Pick<SpaceQuery, "limit" | "keysOnly">,
  ): AsyncGenerator<readonly SpaceEntry[]> {
    let left = limit;
    for (const part of parts) {
      for (let { key } = part; left > 0;) {
        const { entries, more } = await this.#readPage({ ...part, key, keysOnly, limit: left, count: false });
        left -= entries.length;
        yield entries;
        const last = entries.at(-1);
        if (!more || last === undefined) break;
        key = keyAfter(last.key);
      }
    }
  }

  #held(entry: SpaceEntry): SpaceEntry {
    this.#bytes += entry.key.length + entry.value.length + heldEntryBytes;
    if (this.#bytes <= keySpaceLimits.resultBytes) return entry;
    throw new FabricError("CATALOG_TOO_LARGE", `the results exceed the limit of ${keySpaceLimits.resultBytes} bytes`);
  }
}
