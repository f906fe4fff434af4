import { FabricError } from "@revoada/fabric";

/** The steps of one request. A step stands for about one comparison of two values. */
const requestSteps = 10_000_000;
/** A few milliseconds. */
const briefSteps = 200_000;

/** Only set during synchronous work, so a request never pays for another. */
let running: Budget | undefined;

/** Work needed more steps than its {@link Budget} has. */
export class BudgetExceededError extends FabricError {
  constructor(subject: string, maxSteps: number) {
    super("FORMAT_BUDGET_EXCEEDED", `${subject} takes more than ${maxSteps} steps`);
  }
}

/** Bounds the work that untrusted input causes. It counts steps, not time, so the outcome is the same on every machine. */
export class Budget {
  readonly #maxSteps: number;
  readonly #subject: string;
  #spent = 0;
  #paid: Set<string> | undefined;

  constructor(maxSteps: number = requestSteps, subject = "processing the request") {
    this.#maxSteps = maxSteps;
    this.#subject = subject;
  }

  /** The budget whose {@link Budget.run} is under way. */
  static get running(): Budget | undefined {
    return running;
  }

  /** The steps charged so far. */
  get spent(): number {
    return this.#spent;
  }

  /** Charges steps. False once the budget is exceeded. */
  afford(steps: number): boolean {
    return (this.#spent += steps) <= this.#maxSteps;
  }

  /** Charges steps. Throws a {@link BudgetExceededError} once the budget is exceeded. */
  spend(steps: number): void {
    if (!this.afford(steps)) throw new BudgetExceededError(this.#subject, this.#maxSteps);
  }

  /** Charges for a cached result at its first use, so that the outcome does not depend on what the cache holds. */
  spendOnce(key: string, steps: number): void {
    if (this.#paid?.has(key)) return;
    this.spend(steps);
    (this.#paid ??= new Set()).add(key);
  }

  /** Runs synchronous work that calls {@link spend}. Throws if the budget is exceeded, even if `work` caught that error. */
  run<Result>(work: () => Result): Result {
    const outer = running;
    // oxlint-disable-next-line typescript/no-this-alias -- publishes the budget
    running = this;
    try {
      return work();
    } finally {
      running = outer;
      this.spend(0);
    }
  }

  /** A budget with the steps that this one has left, for an attempt that may be repeated through no fault of its input. */
  fork(): Budget {
    const fork = new Budget(this.#maxSteps, this.#subject);
    fork.#spent = this.#spent;
    return fork;
  }
}

/** Charges the running {@link Budget}. Without one, as when stored objects are read, work is free. */
export function spend(steps: number): void {
  running?.spend(steps);
}

/** The result of `work` if it is brief enough for any thread. Otherwise abandons it and returns undefined. */
export function ifBrief<Result>(work: () => Result): Result | undefined {
  const budget = new Budget(briefSteps);
  try {
    return budget.run(work);
  } catch (error) {
    if (budget.spent <= briefSteps) throw error;
    return undefined;
  }
}
