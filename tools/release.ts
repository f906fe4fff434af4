/** `pnpm release`: moves the changesets into `CHANGELOG.md`, and gives all packages the next version. It publishes nothing. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Changeset, withRelease } from "./changelog.ts";
import { run } from "./run.ts";
import { readSource, root } from "./workspace.ts";

interface Plan {
  readonly changesets: readonly Changeset[];
  readonly releases: readonly { readonly name: string; readonly newVersion: string }[];
}

function changeset(...words: readonly string[]): void {
  const { status, output } = run("changeset", words);
  if (status !== 0) throw new Error(`changeset ${words.join(" ")} failed:\n${output}`);
}

function readPlan(): Plan {
  const directory = mkdtempSync(join(tmpdir(), "revoada-release-"));
  try {
    const file = join(directory, "plan.json");
    changeset("status", "--output", file);
    return JSON.parse(readFileSync(file, "utf8")) as Plan;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

const { changesets, releases } = readPlan();
const version = releases.find(({ name }) => name === "@revoada/node")?.newVersion;
if (version === undefined) {
  process.stderr.write("nothing to release: add a changeset with pnpm changeset\n");
  process.exit(1);
}
changeset("version");
writeFileSync(join(root, "CHANGELOG.md"), withRelease(readSource("CHANGELOG.md"), version, changesets));
process.stdout.write(`the packages are at ${version}; go on with "A release" in CONTRIBUTING.md\n`);
