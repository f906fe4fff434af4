import {
  isFabricError,
  resourceKey,
  type CatalogTransaction,
  type Duty,
  type DutyContext,
  type Fence,
  type FencingToken,
} from "@revoada/fabric";
import type { WrittenHistory } from "./history.ts";
import type { SimulatedNode } from "./node.ts";
import type { Totals } from "./totals.ts";
import { require } from "../violation.ts";

/** A singleton duty whose holders make fenced writes, even after losing it. */
const writingDuty = "writer";

const key = resourceKey({ kind: "Duty", name: writingDuty });
const encoder = new TextEncoder();
const writeEveryMs = 150;
const writeTimeoutMs = 2_000;
/** Writes attempted after the duty was lost. */
const stubbornWrites = 20;

/** A fenced write's token and unique number. */
export interface FencedWrite {
  /** Log index of the lease grant. */
  readonly grantedAt: number;
  readonly number: number;
}

const pattern = /fenced=(\d+)=(\d+);/;

/** The value of a fenced write. */
export function fencedValue({ grantedAt, number }: FencedWrite): string {
  return `fenced=${grantedAt}=${number};`;
}

/** Parses a value written by {@link fencedValue}. */
export function parseFencedWrite(text: string): FencedWrite | undefined {
  const [, grantedAt, number] = pattern.exec(text) ?? [];
  return number === undefined ? undefined : { grantedAt: Number(grantedAt), number: Number(number) };
}

/**
 * Checks that accepted tokens never decrease and that no write was accepted after a later grant. `grants` and `indexOf`
 * give log indexes. Returns the number of accepted writes.
 */
export function checkFencedWrites(
  node: string,
  history: WrittenHistory,
  grants: readonly number[],
  indexOf: (number: number) => number | undefined,
): number {
  let newest = 0;
  let accepted = 0;
  for (const [value, revision] of [...history.revisionOf].toSorted(([, left], [, right]) => left - right)) {
    const write = parseFencedWrite(value);
    if (write === undefined) continue;
    accepted += 1;
    const { grantedAt, number } = write;
    require(grantedAt >= newest, "tokens-rise", () => `${node} has ${value} at ${revision}, ${newest} wrote before`);
    newest = grantedAt;
    const at = indexOf(number);
    require(at !== undefined && at > grantedAt, "fenced-in-log", () =>
      `${node} has ${value} at ${revision}, which stands at ${at} in the log`);
    const later = grants.find((other) => other > grantedAt && other < (at ?? 0));
    require(later === undefined, "no-stale-write", () =>
      `${node} took ${value} at log index ${at}, the duty was granted anew at ${later}`);
  }
  return accepted;
}

/** Runs the writing duty on all nodes. */
export class DutyWorkload {
  /** Log indexes of the duty's grants, in the order in which the holders started. */
  readonly grants: number[] = [];
  readonly #totals: Totals;
  readonly #onViolation: (error: unknown) => void;
  #stopped = false;
  #numbers = 0;

  constructor(totals: Totals, onViolation: (error: unknown) => void) {
    this.#totals = totals;
    this.#onViolation = onViolation;
  }

  /** Stops the writes. The duty stays held. */
  stop(): void {
    this.#stopped = true;
  }

  duty(node: SimulatedNode): Duty {
    return {
      name: writingDuty,
      kind: "singleton",
      start: (context) => {
        this.#took(context);
        void this.#write(node, context);
        return Promise.resolve({ [Symbol.asyncDispose]: () => Promise.resolve() });
      },
    };
  }

  #took({ token, node }: DutyContext): void {
    this.#totals.takeovers += 1;
    try {
      require(token !== undefined, "holders-have-tokens", () => `${node} began without a token`);
      if (token === undefined) return;
      require(!this.grants.includes(token.index), "one-holder-a-token", () =>
        `${node} began under token ${token.term}/${token.index}, as another had`);
      this.grants.push(token.index);
    } catch (error) {
      this.#onViolation(error);
    }
  }

  async #write(node: SimulatedNode, context: DutyContext): Promise<void> {
    const { token, signal, clock } = context;
    if (token === undefined) return;
    for (let late = 0; late < stubbornWrites && !this.#stopped; late += signal.aborted ? 1 : 0) {
      await this.#writeOnce(node, context, token);
      // A dead process's timers never fire, which ends this loop.
      await new Promise<void>((resolve) => void clock.schedule(writeEveryMs, resolve));
    }
  }

  async #writeOnce(node: SimulatedNode, { duty, signal, catalog }: DutyContext, token: FencingToken): Promise<void> {
    this.#numbers += 1;
    const value = encoder.encode(fencedValue({ grantedAt: token.index, number: this.#numbers }));
    const write: CatalogTransaction = { compare: [], then: [{ type: "put", key, value }], else: [] };
    // Ignore the local lease expiry, so that only the fence can stop the write.
    const fence: Fence = { duty, token };
    const options = { timeoutMs: writeTimeoutMs };
    await node.whileUp(
      async () => {
        if (signal.aborted) await node.catalog().txn({ ...write, fence }, options);
        else await catalog.txn(write, options);
        this.#totals.fencedWrites += 1;
      },
      (error) => {
        if (isFabricError(error, "CATALOG_FENCED")) this.#totals.fencedRefusals += 1;
      },
    );
  }
}
