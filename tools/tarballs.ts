/**
 * Makes tarballs of the published packages, and installs them into other projects.
 *
 * The `repository` field and the README's links come from the git remote `origin`.
 */
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { webAddressOf, withPublicLinks } from "./package-links.ts";
import { run } from "./run.ts";
import { publishedPackages, root, type WorkspacePackage } from "./workspace.ts";

const scope = "@revoada/";
/** In the project, so that its `package.json` and lock file work on other machines too. */
const vendorFolder = "vendor/revoada";

/** Where `npm run pack` writes. */
export const tarballDirectory = join(root, "tarballs");

function runOrThrow(command: string, words: readonly string[], folder: string): void {
  const { status, output } = run(command, words, folder);
  if (status !== 0) throw new Error(`${command} ${words[0]} failed in ${folder}:\n${output}`);
}

function tarballOf({ manifest }: WorkspacePackage): string {
  return join(tarballDirectory, `${manifest.name.replace(scope, "revoada-")}-${manifest.version}.tgz`);
}

/** Builds the packages and writes them to {@link tarballDirectory}. */
export function packPackages(packages: readonly WorkspacePackage[]): void {
  const staging = join(tarballDirectory, "staging");
  const repository = webAddressOf(run("git", ["config", "--get", "remote.origin.url"], ".").output);
  const rewrite = (name: string, change: (text: string) => string): void => {
    const path = join(staging, "package", name);
    writeFileSync(path, change(readFileSync(path, "utf8")));
  };
  for (const one of packages) {
    const { folder } = one;
    rmSync(staging, { recursive: true, force: true });
    mkdirSync(staging, { recursive: true });
    runOrThrow("pnpm", ["pack", "--pack-destination", staging], folder);
    const [tarball = ""] = readdirSync(staging);
    runOrThrow("tar", ["-xzf", join(staging, tarball), "-C", staging], folder);
    rewrite("README.md", (text) => withPublicLinks(text, folder, repository));
    const field = repository && { type: "git", url: `git+${repository}.git`, directory: folder };
    rewrite("package.json", (text) =>
      JSON.stringify({ ...(JSON.parse(text) as object), repository: field }, undefined, 2),
    );
    runOrThrow("tar", ["-czf", tarballOf(one), "-C", staging, "package"], folder);
  }
  rmSync(staging, { recursive: true, force: true });
}

/** The named packages, with or without their scope, and those of ours that they cannot do without. */
export function packagesNeededBy(names: readonly string[]): readonly WorkspacePackage[] {
  const known = new Map(publishedPackages().map((one) => [one.manifest.name, one]));
  const needed = new Map<string, WorkspacePackage>();
  const add = (name: string): void => {
    const found = known.get(name);
    if (found === undefined) {
      const choices = Array.from(known.keys(), (one) => one.slice(scope.length)).join(", ");
      throw new Error(`there is no package ${name}; expected one of: ${choices}`);
    }
    if (needed.has(name)) return;
    needed.set(name, found);
    const { dependencies = {}, peerDependencies = {}, peerDependenciesMeta = {} } = found.manifest;
    const peers = Object.keys(peerDependencies).filter((peer) => peerDependenciesMeta[peer]?.optional !== true);
    for (const other of [...Object.keys(dependencies), ...peers]) if (other.startsWith(scope)) add(other);
  };
  for (const name of names) add(name.startsWith(scope) ? name : scope + name);
  return [...needed.values()];
}

/** Copies the tarballs of the packages into a project, and lets npm install them. A directory that is no project yet becomes one. */
export function installPackages(project: string, packages: readonly WorkspacePackage[]): void {
  mkdirSync(join(project, vendorFolder), { recursive: true });
  const manifest = join(project, "package.json");
  // Without one, npm would install into a parent directory that has one.
  if (!existsSync(manifest)) writeFileSync(manifest, `${JSON.stringify({ private: true, type: "module" }, null, 2)}\n`);
  const copies = packages.map((one) => {
    const copy = `./${vendorFolder}/${basename(tarballOf(one))}`;
    copyFileSync(tarballOf(one), join(project, copy));
    return copy;
  });
  // `npm --prefix CLONE run` passes its prefix on to this npm.
  runOrThrow(
    "npm",
    ["install", "--prefix", project, "--no-audit", "--no-fund", "--prefer-offline", ...copies],
    project,
  );
}
