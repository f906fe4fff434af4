/** Who may import whom: the table of docs/architecture.md, as data. */
import { isInternal, type WorkspacePackage } from "../workspace.ts";
import type { ParsedSource } from "./source.ts";

/** From the bottom up. A package may import those of the folders below its own. */
const levels = [
  { folder: "packages/fabric", sharesWithin: false },
  { folder: "packages/internal", sharesWithin: false },
  { folder: "packages/layers", sharesWithin: false },
  { folder: "packages/node", sharesWithin: true },
  { folder: "packages/pods", sharesWithin: true },
  { folder: "packages/faces", sharesWithin: false },
  { folder: "packages/services", sharesWithin: true },
  { folder: "packages/cluster", sharesWithin: false },
  { folder: "apps/node", sharesWithin: false },
  { folder: "examples", sharesWithin: false },
  { folder: "packages/testing", sharesWithin: true },
  { folder: "apps/demo", sharesWithin: false },
  { folder: "apps/bench", sharesWithin: false },
] as const;

function levelOf(folder: string): number {
  return levels.findIndex((level) => `${folder}/`.startsWith(`${level.folder}/`));
}

/** What a package ships, or depends on, against the table. Its tests may use any package. */
export function layeringViolations(
  { folder, manifest }: WorkspacePackage,
  sources: readonly ParsedSource[],
  workspace: readonly WorkspacePackage[],
): readonly string[] {
  const level = levelOf(folder);
  if (level === -1) return [`${folder}: the table has no place for it`];
  const highest = levels[level]?.sharesWithin === true ? level : level - 1;
  const shipped = { ...manifest.dependencies, ...manifest.peerDependencies, ...manifest.optionalDependencies };
  const uses = [
    ...sources
      .filter(({ path }) => !path.startsWith(`${folder}/test/`))
      .flatMap(({ path, specifiers }) => specifiers.map((specifier) => ({ place: path, specifier }))),
    ...Object.keys(shipped).map((specifier) => ({ place: `${folder}/package.json`, specifier })),
  ];
  return uses.flatMap(({ place, specifier }) => {
    const used = workspace.find((other) => `${specifier}/`.startsWith(`${other.manifest.name}/`));
    if (used === undefined || used.folder === folder) return [];
    if (levelOf(used.folder) > highest) return [`${place}: ${folder} may not use ${used.folder}`];
    return folder.startsWith("examples/") && isInternal(specifier) ? [`${place}: ${specifier} is internal`] : [];
  });
}
