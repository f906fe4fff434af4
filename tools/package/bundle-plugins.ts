/** What the bundler has to change, so that the bundle behaves as the sources do. */
import { createRequire } from "node:module";
import { join, posix, relative } from "node:path";
import type { Plugin } from "rolldown";
import { root } from "../workspace.ts";
import { type BundledPackage, installedPath } from "./modules.ts";

/** Gives each module the `import.meta` of its installed path. All chunks lie one folder below the bundle's root. */
export function installedLocations(packages: readonly BundledPackage[]): Plugin {
  return {
    name: "installed-locations",
    transform: {
      filter: { id: /\/src\/.*\.ts$/, code: "import.meta." },
      handler(code, id) {
        const source = relative(root, id);
        if (!packages.some(({ folder }) => source.startsWith(`${folder}/src/`))) return undefined;
        const path = `../${installedPath(source, packages)}`;
        const joined = 'process.getBuiltinModule("node:path").join';
        const values: Readonly<Record<string, string>> = {
          url: `new URL("${path}", import.meta.url).href`,
          filename: `${joined}(import.meta.dirname, "${path}")`,
          dirname: `${joined}(import.meta.dirname, "${posix.dirname(path)}")`,
        };
        // No line moves, and stack traces use only lines.
        const changed = code.replaceAll(/\bimport\.meta\.(\w+)/g, (all, name: string) => values[name] ?? all);
        return { code: changed, map: null };
      },
    },
  };
}

/** The certificate library uses `tsyringe`, which needs `reflect-metadata` but does not import it. The order of our own imports is lost between chunks. */
export function reflectionFirst(): Plugin {
  const reflection = createRequire(join(root, "packages/access/package.json")).resolve("reflect-metadata");
  return {
    name: "reflection-first",
    transform: {
      filter: { id: /\/tsyringe\/dist\/cjs\/index\.js$/ },
      handler: (code) => ({
        code: code.replace('"use strict";', (directive) => `${directive} require(${JSON.stringify(reflection)});`),
        map: null,
      }),
    },
  };
}

/** The resolver that speeds up an installation by npm would only slow down a bundle. */
export function withoutResolver(): Plugin {
  return {
    name: "without-resolver",
    load: {
      filter: { id: /\/apps\/node\/src\/tuning\/module-resolution\.ts$/ },
      handler: () => "export const withFastResolution = (_entryUrl, load) => load();",
    },
  };
}

/** Our manifests declare that no module has side effects, but importing this one runs the command. */
export function keepCommand(): Plugin {
  return {
    name: "keep-command",
    transform: { filter: { id: /\/apps\/node\/src\/cli\/main\.ts$/ }, handler: () => ({ moduleSideEffects: true }) },
  };
}
