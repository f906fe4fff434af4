import { FabricError } from "@revoada/fabric";
import type { Problem } from "./types.ts";

/** `COMPOSE_REFUSED`: the project cannot run as it is. The message has a line for each problem. */
export class ComposeRefusedError extends FabricError {
  readonly problems: readonly Problem[];
  readonly warnings: readonly Problem[];

  constructor(problems: readonly Problem[], warnings: readonly Problem[] = []) {
    const lines = problems.map(({ path, message }) => `  ${path}: ${message}`);
    super("COMPOSE_REFUSED", ["the project cannot run as it is:", ...lines].join("\n"), { retryable: false });
    this.problems = problems;
    this.warnings = warnings;
  }
}
