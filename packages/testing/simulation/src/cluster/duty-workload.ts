import {
  type CatalogTransaction,
  type Duty,
  type DutyContext,
  type Fence,
  type FencingToken,
  isFabricError,
} from "@revoada/fabric";
import { resourceKey } from "@revoada/fabric/objects";
import { sleep } from "@revoada/utils";
import { fencedValue } from "./fenced-writes.ts";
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
      await sleep(writeEveryMs, { clock });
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
