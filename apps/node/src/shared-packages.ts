/** Gives plugins the program's own `@revoada` packages, whether or not they have copies. Classes and the state of modules must exist once. */
import { createRequire, type ModuleHooks, registerHooks, type ResolveHookSync } from "node:module";
import { pathToFileURL } from "node:url";

let hooks: ModuleHooks | undefined;

const resolve: ResolveHookSync = (specifier, context, nextResolve) => {
  // The lookup below comes back here, with this module as the parent.
  if (!specifier.startsWith("@revoada/") || context.parentURL === import.meta.url)
    return nextResolve(specifier, context);
  try {
    return { url: pathToFileURL(createRequire(import.meta.url).resolve(specifier)).href, shortCircuit: true };
  } catch {
    // The program does not have it.
    return nextResolve(specifier, context);
  }
};

/** Applies to the imports of this thread from now on, since a plugin imports its parts on first use. */
export function sharePackages(): void {
  hooks ??= registerHooks({ resolve });
}
