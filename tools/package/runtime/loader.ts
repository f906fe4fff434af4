/**
 * Runs the chunks of a bundle, and lies at its root. Each thread has its own instance.
 *
 * Node's loaders cannot be given cached code, and spend more time on finding a module than V8 does on reading its cache.
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { cachedDataVersionTag } from "node:v8";
import { Script } from "node:vm";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { codeCacheDirectory } from "./cache-directory.ts";
import { CodeCache } from "./code-cache.ts";
import { nameSourcesInTraces } from "./stack-traces.ts";

/** What a chunk uses instead of the features of ES modules. */
interface ChunkHost {
  /** The `import.meta` of a module, given by its path in the bundle. */
  meta(path: string): Omit<ImportMeta, "main">;
  /** `import()` of a URL. */
  load(url: string): Promise<unknown>;
  /** Runs the body of a module that has a top-level `await`. */
  run(body: () => Promise<void>): void;
}

/** Code is saved once no chunk has been loaded for this long. The daemon waits longer before it changes V8's flags, which ends the use of the cache. */
const saveDelayMs = 1500;
const startTagKey = "revoada.startTag";
/** Node's exit code for a top-level `await` that never settles. */
const unsettledExitCode = 13;

const root = import.meta.dirname;
const chunks = join(root, "chunks");
const packagesUrl = pathToFileURL(join(root, "node_modules/@revoada/")).href;
const sharingModule = "./node_modules/@revoada/node/dist/shared-packages.js";
const nodeRequire = createRequire(import.meta.filename);
const modules = new Map<string, { exports: unknown }>();
let cache: CodeCache | undefined;
let saveTimer: NodeJS.Timeout | undefined;

const host: ChunkHost = {
  meta(path) {
    const filename = join(root, path);
    const resolve = (name: string): string => pathToFileURL(nodeRequire.resolve(name)).href;
    return { url: pathToFileURL(filename).href, filename, dirname: dirname(filename), resolve };
  },
  async load(url) {
    if (url.startsWith(packagesUrl)) return nodeRequire(fileURLToPath(url)) as unknown;
    // A plugin's module. In a task thread, it is the first.
    (nodeRequire(sharingModule) as { sharePackages(): void }).sharePackages();
    return (await import(url)) as unknown;
  },
  run(body) {
    const fail = (): void => void (process.exitCode ??= unsettledExitCode);
    process.on("beforeExit", fail);
    void body().finally(() => process.off("beforeExit", fail));
  },
};

function requireFromChunk(specifier: string): unknown {
  return specifier.startsWith("./") ? loadChunk(specifier.slice(2)) : nodeRequire(specifier);
}

/** The exports of a chunk, which runs at the first call. */
export function loadChunk(name: string): unknown {
  const known = modules.get(name);
  if (known !== undefined) return known.exports;
  const filename = join(chunks, name);
  const script = cache?.compile(filename, name) ?? new Script(readFileSync(filename, "utf8"), { filename });
  saveTimer?.refresh();
  const module = { exports: {} };
  modules.set(name, module);
  try {
    const body = script.runInThisContext() as (...values: readonly unknown[]) => void;
    body(module.exports, requireFromChunk, module, filename, chunks, host);
  } catch (error) {
    // The cause may pass, like a lack of descriptors.
    modules.delete(name);
    throw error;
  }
  return module.exports;
}

/** Undefined if it is turned off, if there is no safe place, or in a thread that starts after V8's flags have changed. */
function openCache(entry: string): CodeCache | undefined {
  const tag = cachedDataVersionTag();
  const startTag = getEnvironmentData(startTagKey) ?? tag;
  setEnvironmentData(startTagKey, startTag);
  if (tag !== startTag || process.env["NODE_DISABLE_COMPILE_CACHE"] !== undefined) return undefined;
  const directory = codeCacheDirectory(root, process.env);
  if (directory === undefined) return undefined;
  // A command would read, and not use, the code that the daemon has run.
  const kind = process.argv[2] === "up" ? "daemon" : entry;
  const opened = new CodeCache(join(directory, `${kind}-${tag}`));
  // One script at a time, so that the thread keeps answering.
  const improve = (): void => {
    if (cachedDataVersionTag() === tag && opened.improveOne()) setTimeout(improve).unref();
  };
  saveTimer = setTimeout(improve, saveDelayMs).unref();
  process.on("exit", () => {
    if (cachedDataVersionTag() === tag) opened.saveMissing();
  });
  return opened;
}

/** Runs the entry of a process or a thread. */
export function start(entry: string): void {
  nameSourcesInTraces(chunks);
  cache = openCache(entry);
  loadChunk(entry);
}
