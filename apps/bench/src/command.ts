import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { fewestRounds } from "./against/judge.ts";
import { packageableCommit } from "./earlier-build.ts";
import { bundleMain } from "./packaged.ts";
import { comparingSections, layerSections, suites } from "./sections.ts";

/** The parsed command line. */
export interface Command {
  readonly sections: readonly string[];
  /** The other sections of the chosen suites, which cannot run the chosen builds. */
  readonly leftOut: readonly string[];
  readonly quick: boolean;
  /** Of each load or fault. */
  readonly rounds?: number;
  /** Time limit of the run. */
  readonly limitMs: number;
  /** Measured instead of the working tree. */
  readonly bundle?: string;
  /** A commit that is measured instead of the working tree. */
  readonly commit?: string;
  /** A bundle that takes turns with the measured build. */
  readonly before?: string;
  /** Commits whose CPU time is compared with that of the measured build. */
  readonly against?: readonly string[];
  readonly report?: string;
}

/** An invalid command line. */
export class UsageError extends Error {}

const defaultLimitSeconds = 7200;

type Builds = Pick<Command, "against" | "before" | "commit" | "bundle">;

/** The output of `--help`. */
export const usage: string = `Usage: pnpm bench [SUITE…] [flags]

  --only SECTION,…    measure only these sections
  --quick             a short run
  --rounds N          the rounds of each load or fault
  --against COMMIT    compare the CPU time of each operation with that commit's, in faces, k8s, etcd and nomad; repeatable
  --commit COMMIT     start daemons from that commit instead of the working tree
  --bundle DIRECTORY  start daemons from this output of "pnpm bundle" instead of the working tree
  --before DIRECTORY  let such a bundle take turns with the peer too, in faces, k8s, etcd and nomad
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

function checkCommit(flag: string, name: string): void {
  try {
    packageableCommit(name);
  } catch (error) {
    throw new UsageError(`--${flag}: ${(error as Error).message}`, { cause: error });
  }
}

function checkBuilds(builds: Builds): void {
  if (builds.commit !== undefined && builds.bundle !== undefined)
    throw new UsageError("--commit and --bundle both name the measured build: give one");
  if (builds.against !== undefined && builds.before !== undefined)
    throw new UsageError("--against and --before both name the other build: give one");
  for (const flag of ["bundle", "before"] as const) {
    const directory = builds[flag];
    if (directory !== undefined && !existsSync(join(directory, bundleMain)))
      throw new UsageError(`--${flag} is ${JSON.stringify(directory)}, expected the output of "pnpm bundle"`);
  }
  if (builds.commit !== undefined) checkCommit("commit", builds.commit);
  for (const name of builds.against ?? []) checkCommit("against", name);
}

/** Why a section would ignore one of the given builds. Undefined if it runs them all. */
function objectionOf(section: string, builds: Builds): string | undefined {
  const other = (["against", "before"] as const).find((flag) => builds[flag] !== undefined);
  if (other !== undefined && !comparingSections.includes(section))
    return `cannot compare builds, as --${other} asks (these can: ${comparingSections.join(", ")})`;
  const measured = (["commit", "bundle"] as const).find((flag) => builds[flag] !== undefined);
  if (measured !== undefined && layerSections.includes(section))
    return `runs layers of the working tree, not the build of --${measured}`;
  return undefined;
}

/** Refuses a section that is named and would ignore a build, and a suite that has only such sections. */
function checkSections(names: readonly string[], only: string | undefined, builds: Builds): void {
  const requests =
    only === undefined
      ? names.map((name) => ({ name, sections: sectionsOf([name], undefined) }))
      : only.split(",").map((name) => ({ name, sections: [name] }));
  for (const { name, sections } of requests) {
    const objections = sections.map((section) => objectionOf(section, builds));
    if (!objections.includes(undefined)) throw new UsageError(`${name} ${objections[0]}`);
  }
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
        commit: { type: "string" },
        before: { type: "string" },
        against: { type: "string", multiple: true },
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
  if (Number(rounds) < fewestRounds && given.against !== undefined)
    throw new UsageError(`--rounds is ${rounds}, but --against needs at least ${fewestRounds} for an interval`);
  const chosen = sectionsOf(parsed.positionals, only);
  checkSections(parsed.positionals, only, given);
  checkBuilds(given);
  const sections = chosen.filter((section) => objectionOf(section, given) === undefined);
  const leftOut = chosen.filter((section) => !sections.includes(section));
  return { ...given, sections, leftOut, limitMs, ...(rounds === undefined ? {} : { rounds: Number(rounds) }) };
}
