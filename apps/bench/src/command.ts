import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { bundleMain } from "./packaged.ts";
import { suites } from "./sections.ts";

/** The parsed command line. */
export interface Command {
  readonly sections: readonly string[];
  readonly quick: boolean;
  /** Of each load or fault. */
  readonly rounds?: number;
  /** Time limit of the run. */
  readonly limitMs: number;
  /** Measured instead of the working tree. */
  readonly bundle?: string;
  /** A bundle that takes turns with the measured build. */
  readonly before?: string;
  readonly report?: string;
}

/** An invalid command line. */
export class UsageError extends Error {}

const defaultLimitSeconds = 7200;

/** The output of `--help`. */
export const usage: string = `Usage: pnpm bench [SUITE…] [flags]

  --only SECTION,…    measure only these sections
  --quick             a short run
  --rounds N          the rounds of each load or fault
  --bundle DIRECTORY  start daemons from this output of "pnpm bundle" instead of the working tree
  --before DIRECTORY  let such a bundle take turns too, in faces, k8s, etcd and nomad
  --report FILE       append the tables to this Markdown file
  --limit-seconds N   stop after this time (default: ${defaultLimitSeconds})

Suites and their sections:
${Object.entries(suites)
  .map(([name, sections]) => `  ${name.padEnd(20)}${Object.keys(sections).join(", ")}\n`)
  .join("")}`;

function sectionsOf(names: readonly string[], only: string | undefined): readonly string[] {
  // `consensus` is a deprecated name for the `commits` section.
  const wanted = names.map((name) => (name === "consensus" ? "raft" : name));
  const unknown = wanted.find((name) => !Object.hasOwn(suites, name));
  if (unknown !== undefined)
    throw new UsageError(`no such suite ${JSON.stringify(unknown)} (known: ${Object.keys(suites).join(", ")})`);
  const chosen = wanted.length === 0 ? Object.keys(suites) : [...new Set(wanted)];
  const sections = chosen.flatMap((name) => Object.keys(suites[name] ?? {}));
  const picked = only?.split(",") ?? (names.join() === "consensus" ? ["commits"] : undefined);
  const missing = picked?.find((name) => !sections.includes(name));
  if (missing !== undefined)
    throw new UsageError(`no such section ${JSON.stringify(missing)} (known: ${sections.join(", ")})`);
  return picked === undefined ? sections : sections.filter((name) => picked.includes(name));
}

/** Reads the command line. Throws {@link UsageError}. */
export function parseCommand(args: readonly string[]): Command {
  let parsed;
  try {
    parsed = parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        quick: { type: "boolean", default: false },
        rounds: { type: "string" },
        only: { type: "string" },
        bundle: { type: "string" },
        before: { type: "string" },
        report: { type: "string" },
        "limit-seconds": { type: "string", default: String(defaultLimitSeconds) },
      },
    });
  } catch (error) {
    throw new UsageError((error as Error).message, { cause: error });
  }
  const { rounds, only, "limit-seconds": limit, ...given } = parsed.values;
  const limitMs = Number(limit) * 1000;
  if (!(limitMs > 0)) throw new UsageError(`--limit-seconds is ${JSON.stringify(limit)}, expected a number above 0`);
  if (rounds !== undefined && !/^[1-9]\d*$/.test(rounds))
    throw new UsageError(`--rounds is ${JSON.stringify(rounds)}, expected a whole number above 0`);
  for (const flag of ["bundle", "before"] as const) {
    const directory = given[flag];
    if (directory !== undefined && !existsSync(join(directory, bundleMain)))
      throw new UsageError(`--${flag} is ${JSON.stringify(directory)}, expected the output of "pnpm bundle"`);
  }
  const sections = sectionsOf(parsed.positionals, only);
  return { ...given, sections, limitMs, ...(rounds === undefined ? {} : { rounds: Number(rounds) }) };
}
