import type { PlainValue } from "@revoada/fabric";
import { Budget } from "../budget.ts";
import { maxDepth, maxDocumentBytes } from "../plain.ts";
import { HclLimitError } from "./errors.ts";
import type { HclRange } from "./syntax.ts";

/** Charges steps to a budget, and throws when that is used up. */
export type Spend = (steps: number) => void;

/** A function that expressions can call. It reports bad arguments with an {@link HclValueError}. */
export interface HclFunction {
  readonly minArguments: number;
  readonly maxArguments: number;
  /** `spend` is for work beyond reading the arguments and writing the result. */
  call(args: readonly PlainValue[], spend?: Spend): PlainValue;
}

/** Defines a function that takes exactly the parameters that `call` declares. */
export function hclFunction(call: (...args: PlainValue[]) => PlainValue): HclFunction {
  return { minArguments: call.length, maxArguments: call.length, call: (args) => call(...args) };
}

export function variadic(minArguments: number, call: HclFunction["call"]): HclFunction {
  return { minArguments, maxArguments: Infinity, call };
}

/** The names available to an expression. */
export interface HclScope {
  readonly variables: ReadonlyMap<string, PlainValue>;
  readonly functions: ReadonlyMap<string, HclFunction>;
  /** Evaluates a reference to an unknown variable to its own text, `${node.class}`, instead of failing. */
  readonly keepsUnknownVariables: boolean;
  readonly budget: HclBudget;
}

export function withVariable(scope: HclScope, name: string, value: PlainValue): HclScope {
  return { ...scope, variables: new Map(scope.variables).set(name, value) };
}

const maxSteps = 1_000_000;
const maxRecursion = 400;
/** A value counts as this many bytes plus its text, and processing as many bytes counts as one step. */
export const bytesPerStep = 32;

interface Extent {
  readonly bytes: number;
  readonly depth: number;
}

/** Bounds the time, memory and stack that the evaluation of one file takes. */
export class HclBudget {
  readonly #extents = new WeakMap<object, Extent>();
  #steps = 0;
  #recursion = 0;

  spend(steps: number, range: HclRange): void {
    // A file has its own limit also where no request pays for it.
    Budget.running?.spend(16 * steps);
    this.#steps += steps;
    if (this.#steps > maxSteps) exceeded(range, `${maxSteps} steps`);
  }

  /** Charges for reading or producing all of `value`, and returns it. */
  charge<T extends PlainValue>(value: T, range: HclRange): T {
    this.spend(this.#extentOf(value).bytes / bytesPerStep, range);
    return value;
  }

  /** Runs one evaluation step and checks the size of its result. */
  step(range: HclRange, compute: () => PlainValue): PlainValue {
    this.spend(1, range);
    try {
      if (++this.#recursion > maxRecursion) exceeded(range, `${maxRecursion} nested operations`);
      const value = compute();
      const { bytes, depth } = this.#extentOf(value);
      if (bytes > maxDocumentBytes) exceeded(range, `${maxDocumentBytes} bytes per value`);
      if (depth > maxDepth) exceeded(range, `${maxDepth} levels per value`);
      return value;
    } finally {
      this.#recursion--;
    }
  }

  /** Memoized, because values share structure: `[a, a]` doubles the size in one step. */
  #extentOf(value: PlainValue): Extent {
    if (typeof value !== "object" || value === null)
      return { bytes: bytesPerStep + (typeof value === "string" ? value.length : 0), depth: 0 };
    const known = this.#extents.get(value);
    if (known !== undefined) return known;
    const extent = { bytes: bytesPerStep, depth: 1 };
    for (const item of (Array.isArray(value) ? value : Object.entries(value).flat()) as PlainValue[]) {
      const { bytes, depth } = this.#extentOf(item);
      extent.bytes += bytes;
      extent.depth = Math.max(extent.depth, depth + 1);
    }
    this.#extents.set(value, extent);
    return extent;
  }
}

function exceeded(range: HclRange, limit: string): never {
  throw new HclLimitError(range, "Evaluation limit exceeded", `At most ${limit} are allowed.`);
}
