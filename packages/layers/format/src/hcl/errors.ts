import { FormatInvalidError } from "../errors.ts";
import { positionOf } from "../text.ts";
import type { HclRange } from "./syntax.ts";

/** A syntax or evaluation error. Summaries match those of HashiCorp's tools, so that users can search for them. */
export class HclError extends FormatInvalidError {
  /** The error in the notation of HashiCorp's tools: `web.hcl:2,3-7: Summary; Detail.` */
  readonly diagnostic: string;

  constructor(range: HclRange, summary: string, detail: string) {
    super(range.file.name, `${summary}; ${detail}`, positionOf(range.file.text, range.start));
    this.diagnostic = `${formatRange(range)}: ${summary}; ${detail}`;
  }
}

/** Evaluation exceeded a resource limit. `try` and `can` do not catch it. */
export class HclLimitError extends HclError {}

/** Thrown by conversions and functions, which do not know their position. The evaluator adds it. */
export class HclValueError extends Error {}

export function formatRange({ file, start, end }: HclRange): string {
  const from = positionOf(file.text, start);
  const to = positionOf(file.text, end);
  return `${file.name}:${from.line},${from.column}-${to.line === from.line ? "" : `${to.line},`}${to.column}`;
}

/** Runs `action` and reports an {@link HclValueError} as an {@link HclError} at `range`. */
export function reportAt<T>(range: HclRange, summary: string, context: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw error instanceof HclValueError ? new HclError(range, summary, `${context}: ${error.message}.`) : error;
  }
}
