import { registerHooks, type ResolveFnOutput, type ResolveHookSync } from "node:module";

/** The scope of the packages that are built from this repository. */
const ownScope = "@revoada/";

/** For each `dist` directory, the `@revoada` packages that were imported from it. */
type Directories = Map<string, Map<string, ResolveFnOutput>>;

/** Outlives each use of the resolver, so that the next one also covers the lazy imports of packages that are loaded already. */
const knownDirectories: Directories = new Map();

/**
 * Resolves the imports within compiled `@revoada` packages without the file system.
 *
 * For every import statement, Node stats the file, resolves symbolic links and looks up its `package.json`. On Node 26, that is a fifth of the CPU
 * of the daemon's start. The `dist` directories of these packages hold only ES modules and no links, so joining URLs gives the same result.
 */
export function ownModuleResolver(entryUrl: string, directories: Directories = new Map()): ResolveHookSync {
  const add = (url: string): void => void directories.set(distOf(url), directories.get(distOf(url)) ?? new Map());
  add(entryUrl);
  return (specifier, context, nextResolve) => {
    const { parentURL = "" } = context;
    const directory = distOf(parentURL);
    const imported = directories.get(directory);
    if (directory === "" || imported === undefined) return nextResolve(specifier, context);
    if (specifier.startsWith(".") && specifier.endsWith(".js")) {
      const url = new URL(specifier, parentURL).href;
      if (url.startsWith(directory)) return { url, format: "module", shortCircuit: true };
    }
    if (!specifier.startsWith(ownScope)) return nextResolve(specifier, context);
    const resolved = imported.getOrInsertComputed(specifier, () => ({
      ...nextResolve(specifier, context),
      shortCircuit: true,
    }));
    add(resolved.url);
    return resolved;
  };
}

function distOf(url: string): string {
  const at = url.lastIndexOf("/dist/");
  return at < 0 || url.includes("/node_modules/", at) ? "" : url.slice(0, at + "/dist/".length);
}

/** Runs `load` with {@link ownModuleResolver}. `entryUrl` is a module of a `@revoada` package. Sources are left to Node. */
export async function withFastResolution<T>(entryUrl: string, load: () => Promise<T>): Promise<T> {
  if (!entryUrl.endsWith(".js")) return load();
  const hooks = registerHooks({ resolve: ownModuleResolver(entryUrl, knownDirectories) });
  try {
    return await load();
  } finally {
    hooks.deregister();
  }
}
