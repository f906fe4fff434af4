/** Which modules the program is entered by, and where they lie in a bundle. */
import { posix } from "node:path";
import { type WorkspacePackage, workspacePackages } from "../workspace.ts";

/** The command line. */
export const mainModule = "apps/node/src/main.ts";

/** Importing it runs the command. */
export const commandModule = "apps/node/src/cli/main.ts";

/** Modules that a process or a thread starts with. */
export const startModules: readonly string[] = [
  mainModule,
  "packages/layers/attest-blake3/src/signature-thread.ts",
  "packages/layers/catalog/src/store/tree/thread.ts",
  "packages/fabric/src/node/task-thread-main.ts",
  "packages/node/host/src/thread/main.ts",
  "packages/pods/runtime-cri/src/bind-main.ts",
  "packages/pods/runtime-cri/src/docker/fill-main.ts",
  "packages/pods/runtime-cri/src/watchdog/main.ts",
  "packages/pods/workload/src/agent/volumes/helper-main.ts",
  "packages/pods/workload/src/supervisor/main.ts",
  "packages/pods/workload/src/supervisor/root-builder-main.ts",
];

/** Modules that a thread or the loader imports by their path. */
const urlModules = [
  "apps/node/src/face-packages.ts",
  "apps/node/src/shared-packages.ts",
  "packages/layers/content-p2p/src/hash/worker-main.ts",
  "packages/faces/face-nomad/src/worker/render-templates.ts",
  "packages/faces/face-pure-raft/src/reading-thread.ts",
  "packages/services/builtin-services/src/controllers/task.ts",
  "packages/services/what-if/src/thread.ts",
];

/** Exports that only tests use. */
const testExport = /^\.\/contract\/|\/testing$/;

/** A package of the program. */
export interface BundledPackage extends WorkspacePackage {
  /** The source file of each subpath that plugins may import. */
  readonly exported: ReadonlyMap<string, string>;
}

/** `@revoada/node` and the packages of ours that it needs. */
export function bundledPackages(): readonly BundledPackage[] {
  const byName = new Map(workspacePackages().map((candidate) => [candidate.manifest.name, candidate]));
  const names = new Set(["@revoada/node"]);
  for (const name of names) {
    for (const dependency of Object.keys(byName.get(name)?.manifest.dependencies ?? {})) names.add(dependency);
  }
  return [...names]
    .flatMap((name) => byName.get(name) ?? [])
    .map((found) => ({ ...found, exported: exportedSources(found) }));
}

function exportedSources({ folder, manifest }: WorkspacePackage): ReadonlyMap<string, string> {
  const sources = new Map<string, string>();
  for (const [subpath, target] of Object.entries(manifest.exports ?? {})) {
    const source = typeof target === "string" ? undefined : target["@revoada/source"];
    if (typeof source === "string" && !testExport.test(subpath)) sources.set(subpath, posix.join(folder, source));
  }
  return sources;
}

/** The source files that get a file of their own in a bundle. */
export function entryModules(packages: readonly BundledPackage[]): readonly string[] {
  return [...startModules, ...urlModules, ...packages.flatMap(({ exported }) => [...exported.values()])];
}

/**
 * Where npm would install a file of the repository. A bundle has the same layout, so that the paths which modules derive from their own lead to the
 * same entries and assets.
 */
export function installedPath(source: string, packages: readonly BundledPackage[]): string {
  const owner = packages.find(({ folder }) => source.startsWith(`${folder}/`));
  if (owner === undefined) throw new Error(`${source} is in no package of the program`);
  const inner = source.slice(owner.folder.length + 1).replace(/^src\/(.*)\.ts$/, "dist/$1.js");
  return `node_modules/${owner.manifest.name}/${inner}`;
}
