/**
 * Bundles the sources of the program into a directory. The result is the same for every architecture, and holds no Node.
 *
 * All code is in `chunks/`. `node_modules/@revoada/` has the manifests, the assets, and a file of one or two lines for each entry.
 */
import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import type { SourceMapPayload } from "node:module";
import { dirname, join, posix, relative, resolve } from "node:path";
import { promisify } from "node:util";
import { type OutputChunk, rolldown } from "rolldown";
import { root, sourceFiles } from "../workspace.ts";
import { installedLocations, keepCommand, reflectionFirst, withoutResolver } from "./bundle-plugins.ts";
import { lineTable } from "./line-tables.ts";
import {
  type BundledPackage,
  bundledPackages,
  entryModules,
  installedPath,
  mainModule,
  startModules,
} from "./modules.ts";

const prelude = "tools/package/runtime/prelude.ts";

/** A bundle on the disk. */
export interface Bundle {
  /** The absolute path of the command line, to be run by Node. */
  readonly main: string;
  /** The folders of the third-party packages that it has code of. */
  readonly libraries: ReadonlySet<string>;
}

/** Writes a bundle of the working tree into `directory`, which should be empty or absent. Checks no types. */
export async function bundleProgram(directory: string): Promise<Bundle> {
  const packages = bundledPackages();
  const write = (path: string, content: string | Uint8Array): void => {
    mkdirSync(dirname(join(directory, path)), { recursive: true, mode: 0o755 });
    writeFileSync(join(directory, path), content);
  };
  const [chunks, page] = await Promise.all([makeChunks(packages), bundlePage()]);
  write("package.json", JSON.stringify({ private: true, type: "module" }));
  write(installedPath("packages/face-ui/dist/page.json", packages), page);
  for (const chunk of chunks) {
    write(`chunks/${chunk.fileName}`, withLazyBuiltins(chunk.code));
    if (chunk.map === null) continue;
    const table = lineTable(chunk.code, chunk.map as unknown as SourceMapPayload, traceName);
    write(`chunks/${chunk.fileName}.lines`, JSON.stringify(table));
  }
  for (const source of entryModules(packages)) {
    const path = installedPath(source, packages);
    write(path, entryFile(source, path, chunks));
  }
  for (const one of packages) {
    write(installedPath(`${one.folder}/package.json`, packages), manifestOf(one));
    for (const asset of sourceFiles(`${one.folder}/src`, (path) => !/\.ts$|\/demo\//.test(path)))
      write(installedPath(asset, packages), readFileSync(join(root, asset)));
  }
  const ids = chunks.flatMap((chunk) => chunk.moduleIds);
  return {
    main: resolve(directory, installedPath(mainModule, packages)),
    libraries: new Set(ids.flatMap((id) => /^.*\/\.pnpm\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id) ?? [])),
  };
}

async function makeChunks(packages: readonly BundledPackage[]): Promise<readonly OutputChunk[]> {
  await using build = await rolldown({
    cwd: root,
    input: Object.fromEntries([prelude, ...entryModules(packages)].map((source) => [chunkName(source), source])),
    platform: "node",
    tsconfig: false,
    preserveEntrySignatures: "strict",
    resolve: { conditionNames: ["@revoada/source", "node"] },
    // Optional native helpers of `ws`, which no installation has.
    external: ["bufferutil", "utf-8-validate"],
    checks: { pluginTimings: false, ineffectiveDynamicImport: false },
    plugins: [installedLocations(packages), keepCommand(), reflectionFirst(), withoutResolver()],
    onLog: (_level, log) => {
      throw new Error(log.message);
    },
  });
  const { output } = await build.generate({
    format: "esm",
    dir: root,
    // Errors take their names from their classes.
    keepNames: true,
    comments: false,
    // V8 keeps the source of a chunk, with two bytes for each character if one of them needs that.
    charset: "ascii",
    sourcemap: "hidden",
    sourcemapExcludeSources: true,
  });
  return output.filter((file) => file.type === "chunk");
}

async function bundlePage(): Promise<string> {
  const script = join(root, "packages/face-ui/build/bundle.mjs");
  return (await promisify(execFile)(process.execPath, [script], { maxBuffer: 16 * 1024 * 1024 })).stdout;
}

function chunkName(source: string): string {
  return source.replaceAll(/^\w+\/|src\/|\.ts$/g, "").replaceAll("/", ".");
}

/** A path in the repository, or the name of a library and a path in it. */
function traceName(source: string): string {
  return relative(root, resolve(root, source)).replace(/^.*\/node_modules\//, "");
}

/**
 * An `import` of a built-in module reads all of its exports, and so loads what Node would load on demand: all of undici for `node:http`. This reads
 * only the named ones. No line moves.
 */
function withLazyBuiltins(code: string): string {
  return code.replaceAll(
    /^import \{([^}]*)\} from ("node:[\w/]+");$/gm,
    (_all, names: string, module: string) =>
      `const {${names.replaceAll(" as ", ": ")}} = process.getBuiltinModule(${module});`,
  );
}

function entryFile(source: string, path: string, chunks: readonly OutputChunk[]): string {
  const link = (module: string): string => {
    const chunk = chunks.find(({ isEntry, name }) => isEntry && name === chunkName(module));
    if (chunk === undefined) throw new Error(`the bundle has no chunk for ${module}`);
    return JSON.stringify(posix.relative(posix.dirname(path), `chunks/${chunk.fileName}`));
  };
  // A static import would be compiled before the prelude has turned on the cache.
  if (startModules.includes(source)) return `import ${link(prelude)};\nawait import(${link(source)});\n`;
  return `export * from ${link(source)};\n`;
}

function manifestOf({ manifest, exported }: BundledPackage): string {
  const exports = Object.fromEntries(
    [...exported].map(([subpath, source]) => [subpath, source.replace(/^.*?\/src\/(.*)\.ts$/, "./dist/$1.js")]),
  );
  const { name, version, license, type } = manifest;
  return JSON.stringify({ name, version, license, type, exports: { ...exports, "./package.json": "./package.json" } });
}
