import { applyCall, emptyValue, type Operation } from "./operation.ts";

/** The result of a check. `undecided` means that the budget ran out, which proves nothing. */
export type Verdict =
  | { readonly verdict: "linearizable" }
  | {
      readonly verdict: "not-linearizable" | "undecided";
      readonly key: string;
      readonly stuckAt: readonly Operation[];
    };

export interface CheckOptions {
  /** How many (operations taken, state) pairs may be visited for one key; 2,000,000 by default. */
  readonly budget?: number;
}

const defaultBudget = 2_000_000;

/**
 * Decides whether a history of registers is linearizable: whether every operation can be given one moment between its invocation and
 * its response, such that each answer is the one that the sequential register gives.
 *
 * The search is that of Wing and Gong with Lowe's memoisation (*Testing for linearizability*, 2017): a pair of the operations
 * that were taken and the state that they left is visited once. Each register is checked by itself, because linearizability is
 * local (Herlihy and Wing, 1990). An operation whose fate is unknown may take effect at any moment after its invocation, or never.
 * One that was definitely refused does not belong into a history.
 */
export function checkLinearizable(history: readonly Operation[], options: CheckOptions = {}): Verdict {
  for (const [key, operations] of Map.groupBy(history, (operation) => operation.key)) {
    const outcome = new KeySearch(withoutUnseen(operations), options.budget ?? defaultBudget).run();
    if (outcome !== undefined) return { ...outcome, key };
  }
  return { verdict: "linearizable" };
}

/** The values that operations observed or expected. Every answer except a put's reveals the whole value. */
function seenValues(operations: readonly Operation[]): readonly string[] {
  return operations.flatMap(({ call, answer }) => {
    if (call.kind === "put") return [];
    if (call.kind !== "compare-and-swap") return answer ?? [];
    return answer?.startsWith("false:") === true ? [call.expected, answer.slice("false:".length)] : call.expected;
  });
}

/** The value that an operation must have found, if its answer tells. */
function valueBefore({ call, answer }: Operation): string | undefined {
  if (answer === undefined || call.kind === "put") return undefined;
  if (call.kind === "get") return answer;
  if (call.kind === "append") return answer.slice(0, answer.length - call.value.length);
  return answer === "true" ? call.expected : answer.slice("false:".length);
}

/** Drops writes of unknown outcome that are part of no seen value, because they cannot matter. */
function withoutUnseen(operations: readonly Operation[]): readonly Operation[] {
  const unknown = operations.filter((operation) => operation.respondedAt === Infinity);
  if (unknown.length === 0) return operations;
  const seen = seenValues(operations);
  const dropped = new Set<Operation>();
  for (const operation of unknown) {
    const { call } = operation;
    if (call.kind === "get" || !seen.some((text) => text.includes(call.value))) dropped.add(operation);
  }
  return operations.filter((operation) => !dropped.has(operation));
}

/** An invocation or a response, in a list from which operations are taken and put back (as in Wing and Gong). */
interface Mark {
  readonly operation: number;
  readonly isCall: boolean;
  previous: Mark;
  next: Mark | undefined;
}

interface Taken {
  readonly call: Mark;
  /** A read that matches the current state can always be linearized here, so no alternative is tried. */
  readonly isForced: boolean;
  readonly stateBefore: string;
}

class KeySearch {
  readonly #operations: readonly Operation[];
  readonly #head: Mark;
  readonly #response: (Mark | undefined)[] = [];
  readonly #definite: number;
  readonly #budget: number;
  readonly #seen: readonly string[];
  readonly #needed: readonly (string | undefined)[];
  /** One bit for each operation that was taken, 32 to a word. */
  readonly #bits: Uint32Array;
  readonly #visited = new Set<string>();
  readonly #taken: Taken[] = [];
  #definiteTaken = 0;
  #state: string = emptyValue;
  /** The deepest point of the search, reported if no linearization exists. */
  #deepest = { taken: -1, stuckAt: [] as readonly Operation[] };

  constructor(operations: readonly Operation[], budget: number) {
    this.#operations = operations;
    this.#budget = budget;
    this.#seen = seenValues(operations);
    this.#needed = operations.map(valueBefore);
    this.#definite = operations.filter((operation) => operation.respondedAt !== Infinity).length;
    this.#bits = new Uint32Array(Math.ceil(operations.length / 32));
    this.#head = this.#link();
  }

  /** Links invocations and responses in the order of time. Unknown ones have no response: they stay open forever. */
  #link(): Mark {
    const moments: { readonly at: number; readonly operation: number; readonly isCall: boolean }[] = [];
    this.#operations.forEach(({ invokedAt, respondedAt }, operation) => {
      moments.push({ at: invokedAt, operation, isCall: true });
      if (respondedAt !== Infinity) moments.push({ at: respondedAt, operation, isCall: false });
    });
    // At equal times invocations sort first, so operations that touch count as concurrent.
    moments.sort((left, right) => left.at - right.at || Number(right.isCall) - Number(left.isCall));
    const head = { operation: -1, isCall: false } as Mark;
    let last = head;
    for (const { operation, isCall } of moments) {
      const mark: Mark = { operation, isCall, previous: last, next: undefined };
      last.next = mark;
      last = mark;
      if (!isCall) this.#response[operation] = mark;
    }
    return head;
  }

  /** Undefined if an order was found. */
  run(): { readonly verdict: "not-linearizable" | "undecided"; readonly stuckAt: readonly Operation[] } | undefined {
    let mark = this.#advance();
    while (this.#definiteTaken < this.#definite) {
      if (mark === undefined || !mark.isCall) {
        // Reaching a response means that its operation had to be linearized earlier, so backtrack.
        this.#noteDeepest();
        const back = this.#backtrack();
        if (back === undefined) return { verdict: "not-linearizable", stuckAt: this.#deepest.stuckAt };
        mark = back.next;
        continue;
      }
      if (this.#visited.size > this.#budget) return { verdict: "undecided", stuckAt: this.#deepest.stuckAt };
      mark = this.#take(mark, false) ? this.#advance() : mark.next;
    }
    return undefined;
  }

  /** Linearizes all forced operations and returns the first call that involves a choice. */
  #advance(): Mark | undefined {
    for (let mark = this.#head.next; mark?.isCall === true;) {
      const { call, answer } = this.#operations[mark.operation] as Operation;
      // A write of the current value stays a choice: it may be needed later to restore that value.
      const onlyReads = call.kind === "get" || answer?.startsWith("false:") === true;
      if (!onlyReads || applyCall(this.#state, call).answer !== answer) mark = mark.next;
      else if (this.#take(mark, true)) mark = this.#head.next;
      // This state was already explored without success.
      else return undefined;
    }
    return this.#head.next;
  }

  /** Undoes steps up to the last one that was a choice, and returns its call; undefined if there was none. */
  #backtrack(): Mark | undefined {
    for (;;) {
      const back = this.#taken.pop();
      if (back === undefined) return undefined;
      this.#putBack(back);
      if (!back.isForced) return back.call;
    }
  }

  /** Linearizes `call` next if its answer matches and the resulting state is unexplored. */
  #take(call: Mark, isForced: boolean): boolean {
    const { operation } = call;
    const { call: asked, answer, respondedAt } = this.#operations[operation] as Operation;
    const result = applyCall(this.#state, asked);
    if (answer !== undefined && answer !== result.answer) return false;
    if (respondedAt === Infinity && !this.#canMatter(result.state)) return false;
    if (result.state !== this.#state && this.#strandsOpenCall(operation, result.state)) return false;
    this.#flip(operation);
    const key = `${this.#bits.join()}|${result.state}`;
    if (this.#visited.has(key)) {
      this.#flip(operation);
      return false;
    }
    this.#visited.add(key);
    this.#taken.push({ call, isForced, stateBefore: this.#state });
    this.#state = result.state;
    const response = this.#response[operation];
    if (response !== undefined) {
      this.#definiteTaken += 1;
      unlink(response);
    }
    unlink(call);
    return true;
  }

  /** An operation of unknown outcome can be left out unless it changes the value to the beginning of a seen one. */
  #canMatter(state: string): boolean {
    return state !== this.#state && this.#seen.some((value) => value.startsWith(state));
  }

  /** True if another open call saw a value that can no longer come about once `operation` has left `state`. */
  #strandsOpenCall(operation: number, state: string): boolean {
    for (let mark = this.#head.next; mark?.isCall === true; mark = mark.next) {
      const needed = this.#needed[mark.operation];
      if (mark.operation === operation || needed === undefined) continue;
      if (!needed.startsWith(this.#state) || needed.startsWith(state)) continue;
      const mayRestore = ({ call }: Operation, at: number): boolean =>
        (call.kind === "put" || call.kind === "compare-and-swap") &&
        needed.startsWith(call.value) &&
        !this.#isTaken(at);
      if (!this.#operations.some(mayRestore)) return true;
    }
    return false;
  }

  #isTaken(operation: number): boolean {
    return ((this.#bits[operation >>> 5] as number) & (1 << (operation & 31))) !== 0;
  }

  /** Undoes a step. */
  #putBack({ call, stateBefore }: Taken): void {
    const { operation } = call;
    relink(call);
    const response = this.#response[operation];
    if (response !== undefined) {
      this.#definiteTaken -= 1;
      relink(response);
    }
    this.#flip(operation);
    this.#state = stateBefore;
  }

  #flip(operation: number): void {
    const word = operation >>> 5;
    this.#bits[word] = ((this.#bits[word] as number) ^ (1 << (operation & 31))) >>> 0;
  }

  #noteDeepest(): void {
    if (this.#taken.length <= this.#deepest.taken) return;
    const open: Operation[] = [];
    for (let mark = this.#head.next; mark?.isCall === true; mark = mark.next) {
      open.push(this.#operations[mark.operation] as Operation);
    }
    const last = this.#taken.slice(-3).map(({ call }) => this.#operations[call.operation] as Operation);
    this.#deepest = { taken: this.#taken.length, stuckAt: [...last, ...open] };
  }
}

function unlink(mark: Mark): void {
  mark.previous.next = mark.next;
  if (mark.next !== undefined) mark.next.previous = mark.previous;
}

function relink(mark: Mark): void {
  mark.previous.next = mark;
  if (mark.next !== undefined) mark.next.previous = mark;
}
