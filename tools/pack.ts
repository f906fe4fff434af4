/**
 * `npm run pack`: builds every published package and writes it to `tarballs/`, ready for `npm install ./tarballs/*.tgz`.
 *
 * The `repository` field and the README's links come from the git remote `origin`.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { webAddressOf, withPublicLinks } from "./package-links.ts";
import { run } from "./run.ts";
import { publishedPackages, root } from "./workspace.ts";

const directory = join(root, "tarballs");
const staging = join(directory, "staging");
const repository = webAddressOf(run("git", ["config", "--get", "remote.origin.url"], ".").output);

function runOrExit(command: string, args: readonly string[], folder: string): void {
  const { status, output } = run(command, args, folder);
  if (status === 0) return;
  process.stderr.write(`failed to pack ${folder}:\n${output}\n`);
  process.exit(1);
}

function rewrite(name: string, change: (text: string) => string): void {
  const path = join(staging, "package", name);
  writeFileSync(path, change(readFileSync(path, "utf8")));
}

rmSync(directory, { recursive: true, force: true });
for (const { folder } of publishedPackages()) {
  mkdirSync(staging, { recursive: true });
  runOrExit("pnpm", ["pack", "--pack-destination", staging], folder);
  const [tarball = ""] = readdirSync(staging);
  runOrExit("tar", ["-xzf", join(staging, tarball), "-C", staging], folder);
  rewrite("README.md", (text) => withPublicLinks(text, folder, repository));
  const field = repository && { type: "git", url: `git+${repository}.git`, directory: folder };
  rewrite("package.json", (text) =>
    JSON.stringify({ ...(JSON.parse(text) as object), repository: field }, undefined, 2),
  );
  runOrExit("tar", ["-czf", join(directory, tarball), "-C", staging, "package"], folder);
  rmSync(staging, { recursive: true });
}
process.stdout.write(
  `${readdirSync(directory).length} packages are in tarballs; npm install --global ./tarballs/*.tgz installs the command revoada\n`,
);
