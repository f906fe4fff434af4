import { Budget } from "@revoada/format";

/** Whoever pays for a write. */
export interface Payer {
  /** The request's budget. The server's own writes have none until they are attempted. */
  readonly budget?: Budget;
}

/** Runs a synchronous stage of a write at the expense of its request. */
export function metered<Result>({ budget = new Budget() }: Payer, stage: () => Result): Result {
  return budget.run(stage);
}

/** Each attempt starts with the same budget, so that a conflict with another writer cannot cause a refusal. */
export function attemptOf<Target extends Payer>(target: Target): Target {
  return { ...target, budget: target.budget?.fork() ?? new Budget() };
}
