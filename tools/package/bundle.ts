/**
 * Bundles the sources of the program into a directory. The result is the same for every architecture, and holds no Node.
 *
 * All code is in `chunks/`, for `loader.js` to run. `node_modules/@revoada/` has the manifests, the assets, and for each entry a file that calls the loader.
 */
import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import type { SourceMapPayload } from "node:module";
import { dirname, join, posix, relative, resolve } from "node:path";
import { promisify } from "node:util";
import { type OutputChunk, rolldown } from "rolldown";
import { root, sourceFiles } from "../workspace.ts";
import { moduleFeatures, reflectionFirst, topLevelAwait, withoutResolver } from "./bundle-plugins.ts";
import { chunkText } from "./chunk-text.ts";
import { lineTable } from "./line-tables.ts";
import {
  type BundledPackage,
  bundledPackages,
  entryModules,
  installedPath,
  mainModule,
  startModules,
} from "./modules.ts";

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
  const [chunks, loader, page] = await Promise.all([makeChunks(packages), bundleLoader(), bundlePage()]);
  write("package.json", JSON.stringify({ private: true, type: "commonjs" }));
  write("loader.js", loader);
  write(installedPath("packages/faces/face-ui/dist/page.json", packages), page);
  for (const chunk of chunks) {
    write(`chunks/${chunk.fileName}`, chunkText(chunk.code));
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
    for (const asset of sourceFiles(`${one.folder}/src`, (path) => !path.endsWith(".ts")))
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
    input: Object.fromEntries(entryModules(packages).map((source) => [chunkName(source), source])),
    platform: "node",
    tsconfig: false,
    transform: { target: "esnext" },
    preserveEntrySignatures: "strict",
    resolve: { conditionNames: ["@revoada/source", "node"] },
    // Optional native helpers of `ws`, which no installation has.
    external: ["bufferutil", "utf-8-validate"],
    checks: { pluginTimings: false, ineffectiveDynamicImport: false },
    plugins: [moduleFeatures(packages), topLevelAwait(), reflectionFirst(), withoutResolver()],
    onLog: (_level, log) => {
      throw new Error(log.message);
    },
  });
  const { output } = await build.generate({
    format: "cjs",
    strict: true,
    dynamicImportInCjs: false,
    // The name of a chunk is the key of its cached code.
    entryFileNames: "[name]-[hash].js",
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

async function bundleLoader(): Promise<string> {
  await using build = await rolldown({
    input: join(import.meta.dirname, "runtime/loader.ts"),
    platform: "node",
    tsconfig: false,
  });
  return (await build.generate({ format: "cjs", strict: true })).output[0].code;
}

async function bundlePage(): Promise<string> {
  const script = join(root, "packages/faces/face-ui/build/bundle.mjs");
  return (await promisify(execFile)(process.execPath, [script], { maxBuffer: 16 * 1024 * 1024 })).stdout;
}

function chunkName(source: string): string {
  return source.replaceAll(/^\w+\/|src\/|\.ts$/g, "").replaceAll("/", ".");
}

/** A path in the repository, or the name of a library and a path in it. */
function traceName(source: string): string {
  return relative(root, resolve(root, source)).replace(/^.*\/node_modules\//, "");
}

function entryFile(source: string, path: string, chunks: readonly OutputChunk[]): string {
  const chunk = chunks.find(({ isEntry, name }) => isEntry && name === chunkName(source));
  if (chunk === undefined) throw new Error(`the bundle has no chunk for ${source}`);
  const loader = `require("${posix.relative(posix.dirname(path), "loader.js")}")`;
  if (startModules.includes(source)) return `${loader}.start("${chunk.fileName}");\n`;
  // Node finds the names that an ES module can import by reading this text.
  const names = chunk.exports.map((name) => `exports.${name} = chunk.${name};\n`);
  return `const chunk = ${loader}.loadChunk("${chunk.fileName}");\n${names.join("")}`;
}

function manifestOf({ manifest, exported }: BundledPackage): string {
  const exports = Object.fromEntries(
    [...exported].map(([subpath, source]) => [subpath, source.replace(/^.*?\/src\/(.*)\.ts$/, "./dist/$1.js")]),
  );
  const { name, version, license } = manifest;
  return JSON.stringify({
    name,
    version,
    license,
    type: "commonjs",
    exports: { ...exports, "./package.json": "./package.json" },
  });
}
