import { checkBody, fileScope, type HclBody, HclError, parseHcl } from "@revoada/format/hcl";
import { declarationBlocks } from "@revoada/format/internal/hcl";
import { ApiError } from "../errors.ts";
import { checkJobSize } from "../job/limits.ts";
import { atMostOne, decodeBlock } from "./decode.ts";
import { jobFunctions } from "./functions.ts";
import { job } from "./job-schema.ts";

/** Options of {@link parseJobspec}. */
export interface JobspecOptions {
  /** The file name in error messages. Defaults to `input.hcl`. */
  readonly source?: string;
  /** Values as given with `-var name=value`. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Parsed files as given with `-var-file`. */
  readonly variableFiles?: readonly HclBody[];
  /** The content of a variable file, as in the `Variables` field of `/v1/jobs/parse`. */
  readonly variablesText?: string;
  /** Enables `file()` and the other file functions, relative to this directory. Never set it for a remote caller. */
  readonly directory?: string;
}

/**
 * Converts a job file to the `Job` of Nomad's API, without defaults. Runtime interpolations such as `${node.class}` are
 * kept as text. Throws an `HclError`, whose `diagnostic` has Nomad's notation.
 */
export function parseJobspec(text: string, options: JobspecOptions = {}): Record<string, unknown> {
  const { source = "input.hcl", variables = {}, variableFiles = [], variablesText = "" } = options;
  const file = parseHcl(text, source);
  checkBody(file, { attributes: [], blocks: { ...declarationBlocks, job: 1 } });
  const scope = fileScope(file, {
    variables,
    variableFiles: [...variableFiles, parseHcl(variablesText, source)],
    functions: jobFunctions(options.directory),
    keepsUnknownVariables: true,
  });
  const block = atMostOne(file.blocks.filter(({ type }) => type === "job").map((found) => ({ ...found, scope })));
  if (block === undefined) throw new HclError(file.range, "Missing job block", "A job block is required");
  try {
    const decoded = decodeBlock(block, job);
    checkJobSize(decoded);
    return decoded;
  } catch (error) {
    throw error instanceof ApiError ? new HclError(block.range, "Job too large", `${error.message}.`) : error;
  }
}
