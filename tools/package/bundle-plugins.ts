/** What the bundler has to change, so that the bundle behaves as the sources do. */
import { createRequire } from "node:module";
import { join, relative } from "node:path";
import { parseSync } from "oxc-parser";
import type { Plugin } from "rolldown";
import { root } from "../workspace.ts";
import { type BundledPackage, commandModule, installedPath, startModules } from "./modules.ts";

/**
 * A chunk is a script, which has neither `import.meta` nor `import()`. It gets them from `__bundle`, the `ChunkHost` of the loader. No line moves,
 * and stack traces use only lines.
 */
export function moduleFeatures(packages: readonly BundledPackage[]): Plugin {
  return {
    name: "module-features",
    transform: {
      filter: { id: /\/src\/.*\.ts$/, code: [/import\.meta\./, /await import\(\w/] },
      handler(code, id) {
        const source = relative(root, id);
        if (!packages.some(({ folder }) => source.startsWith(`${folder}/src/`))) return undefined;
        const meta = `__bundle.meta("${installedPath(source, packages)}").`;
        const changed = code
          .replaceAll("import.meta.", meta)
          .replaceAll(/await import\((?=\w)/g, "await __bundle.load(");
        return { code: changed, map: null };
      },
    },
  };
}

/** Nor has a script a top-level `await`. So in the modules that run a program, what follows the imports and exports becomes a function. */
export function topLevelAwait(): Plugin {
  const programs = new Set([...startModules, commandModule].map((source) => join(root, source)));
  return {
    name: "top-level-await",
    transform: {
      filter: { id: [...programs] },
      handler(code, id) {
        const { body } = parseSync(id, code).program;
        const start = body.findLast(({ type }) => /^(Import|Export)/.test(type))?.end ?? 0;
        const changed = `${code.slice(0, start)}__bundle.run(async () => {${code.slice(start)}});`;
        // Our manifests declare that no module has side effects.
        return { code: changed, map: null, moduleSideEffects: true };
      },
    },
  };
}

/** The certificate library uses `tsyringe`, which needs `reflect-metadata` but does not import it. The order of our own imports is lost between chunks. */
export function reflectionFirst(): Plugin {
  const reflection = createRequire(join(root, "packages/node/access/package.json")).resolve("reflect-metadata");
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
