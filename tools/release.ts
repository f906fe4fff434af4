/** `pnpm release`: moves the changesets into `CHANGELOG.md`, and gives all packages the next version. It publishes nothing. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Changeset, withRelease } from "./changelog.ts";
import { requireOwnVersion } from "./publish/guards.ts";
import { runOrThrow } from "./run.ts";
import { readSource, root } from "./workspace.ts";

interface Plan {
  readonly changesets: readonly Changeset[];
  readonly releases: readonly { readonly name: string; readonly newVersion: string }[];
}

function readPlan(): Plan {
  const directory = mkdtempSync(join(tmpdir(), "revoada-release-"));
  try {
    const file = join(directory, "plan.json");
    runOrThrow("changeset", ["status", "--output", file]);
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
requireOwnVersion(version);
runOrThrow("changeset", ["version"]);
writeFileSync(join(root, "CHANGELOG.md"), withRelease(readSource("CHANGELOG.md"), version, changesets));
process.stdout.write(`the packages are at ${version}; go on with "A release" in CONTRIBUTING.md\n`);
