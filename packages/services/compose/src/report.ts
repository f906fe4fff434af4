import { ComposeRefusedError } from "./errors.ts";
import type { Problem } from "./types.ts";

/** Collects problems, so that the user sees all of them at once. */
export class Report {
  readonly #warnings = new Map<string, Problem>();
  readonly #refusals = new Map<string, Problem>();

  warn(path: string, message: string): undefined {
    this.#warnings.set(`${path} ${message}`, { path, message });
  }

  refuse(path: string, message: string): undefined {
    this.#refusals.set(`${path} ${message}`, { path, message });
  }

  /** Returns the warnings, or throws if anything was refused. */
  finish(): readonly Problem[] {
    const warnings = [...this.#warnings.values()];
    if (this.#refusals.size > 0) throw new ComposeRefusedError([...this.#refusals.values()], warnings);
    return warnings;
  }
}
