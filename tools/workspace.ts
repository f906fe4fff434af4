/**
 * What the workspace holds, read from the disk: the one list that every check in this folder goes by.
 */
import { existsSync, globSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";

/** Absolute path of the repository. */
export const root = dirname(import.meta.dirname);

/** A condition of an `exports` entry, or its target. */
export type ExportTarget = string | { readonly [condition: string]: ExportTarget };

export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly description?: string;
  readonly license?: string;
  readonly type?: string;
  readonly private?: boolean;
  readonly sideEffects?: boolean;
  readonly main?: string;
  readonly files?: readonly string[];
  readonly engines?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, ExportTarget>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

export interface WorkspacePackage {
  /** Relative to the repository, with `/`: `packages/fabric`. */
  readonly folder: string;
  readonly manifest: Manifest;
}

const manifests = ["{packages,apps,examples}/*/package.json", "packages/*/*/package.json"];

/** Every package of the workspace (the root is not one), in the order of their folders. */
export function workspacePackages(): readonly WorkspacePackage[] {
  return globSync(manifests, { cwd: root })
    .toSorted()
    .map((path) => ({ folder: dirname(path), manifest: JSON.parse(readSource(path)) as Manifest }));
}

/** Whether an import path is only for our own packages. It has no API report, and any release may change it. */
export function isInternal(specifier: string): boolean {
  return /^@revoada\/(utils|[^/]+\/internal)(\/|$)/.test(specifier);
}

/** The packages that are published. */
export function publishedPackages(): readonly WorkspacePackage[] {
  return workspacePackages().filter((candidate) => candidate.manifest.private !== true);
}

const generatedFolders = new Set(["node_modules", "dist", ".tsbuild", ".turbo", ".git", "coverage"]);

/** Files under `folder` that a person wrote, relative to the repository, with `/`, sorted. */
export function sourceFiles(folder: string, accept: (path: string) => boolean = () => true): readonly string[] {
  const found: string[] = [];
  const visit = (absolute: string): void => {
    for (const entry of readdirSync(absolute, { withFileTypes: true })) {
      const path = join(absolute, entry.name);
      if (entry.isDirectory()) {
        if (!generatedFolders.has(entry.name)) visit(path);
      } else if (entry.isFile()) {
        const relativePath = relative(root, path).split(sep).join("/");
        if (accept(relativePath)) found.push(relativePath);
      }
    }
  };
  if (existsSync(join(root, folder))) visit(join(root, folder));
  return found.toSorted();
}

/** The text of a file given relative to the repository. */
export function readSource(path: string): string {
  return readFileSync(join(root, path), "utf8");
}
