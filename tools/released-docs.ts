/**
 * `pnpm released:check` holds the last release's docs and examples against the tree: their code must type-check, and their command lines must parse.
 * It needs the Git history, and `pnpm compile` before.
 */
import { globSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { commands } from "../apps/node/src/cli/commands.ts";
import { acceptedBreaks, refusedByThatRelease, unexplained } from "./docs/accepted-breaks.ts";
import { codeBlocks, type Files, typeErrors } from "./docs/code-blocks.ts";
import { changedSettings, commandLines, refusedLines } from "./docs/command-lines.ts";
import { runOrThrow } from "./run.ts";
import { readSource } from "./workspace.ts";

const release = JSON.parse(readSource("tools/last-release.json")) as Record<"version" | "commit" | "nextPage", string>;

/** The pages of decisions and of earlier releases describe the past, and the packages for tests are not published. */
const forUsers = ["README.md", "docs/*.md", "{apps/node,examples/*,packages/**}/README.md", "packages/**/docs/*.md"];
const unpublished = ["packages/{simulation,testing}/**"];

function readRelease(): { readonly pages: Files; readonly examples: Files } {
  const folder = mkdtempSync(join(tmpdir(), "revoada-released-"));
  const read = (patterns: readonly string[]): Files => {
    const paths = globSync(patterns, { cwd: folder, exclude: unpublished }).toSorted();
    return new Map(paths.map((path) => [path, readFileSync(join(folder, path), "utf8")]));
  };
  try {
    runOrThrow("git", ["archive", "--output", join(folder, "files.tar"), release.commit, "*.md", "examples"]);
    runOrThrow("tar", ["-xf", "files.tar"], folder);
    return { pages: read(forUsers), examples: read(["examples/**/*.ts"]) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const { pages, examples } = readRelease();
const blocks = codeBlocks(pages);
const lines = commandLines(pages);
const findings = [
  ...typeErrors(new Map([...blocks, ...examples])),
  ...refusedLines(lines, commands),
  ...changedSettings(pages),
];
const breaks = findings.filter((finding) => !refusedByThatRelease.some((pattern) => pattern.test(finding)));
const problems = unexplained(breaks, acceptedBreaks, readSource(release.nextPage));
const checked = `${blocks.size} blocks of code, ${examples.size} files of examples and ${lines.length} command lines`;
const verdict =
  problems.length === 0
    ? `${checked} of ${release.version} still work`
    : `the docs of ${release.version} (git show ${release.commit}:PAGE) no longer work. Mend that, or see tools/docs/accepted-breaks.ts`;
process.stdout.write(`${[...problems, verdict].join("\n")}\n`);
process.exitCode = problems.length === 0 ? 0 : 1;
