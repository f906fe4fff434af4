import type { WaitOptions } from "./waiting.ts";

/** One change to the machine. Steps are planned from its present state, so a second run does only what is left. */
export interface Step {
  readonly summary: string;
  /** The text that it writes, for a dry run. */
  readonly content?: string;
  run(options: WaitOptions): Promise<void>;
}
