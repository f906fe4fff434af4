/** Builds of commits, made by each commit's own packaging tool and kept in `~/.cache/revoada-builds`. */
import { execFile, spawnSync } from "node:child_process";
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { noteEnding } from "./leftovers.ts";

const repository = join(import.meta.dirname, "../../..");
const stepTimeoutMs = 900_000;
/** No build takes this long, so an older work directory is that of a killed process. */
const abandonedAfterMs = 8 * stepTimeoutMs;
const workPrefix = ".building-";

/** The arguments of Node that write each product into the directory that follows them. */
const tools = {
  bundle: ["tools/package/bundle-main.ts"],
  deb: ["tools/package/main.ts", "--quick", "--output"],
} as const;

type Product = keyof typeof tools;

/** Gives a bundle the Node of its release, so that a comparison includes a change of Node. */
const copyNode = `import { copyFileSync } from "node:fs";
  import { fetchNode } from "./tools/package/node-binary.ts";
  copyFileSync(await fetchNode(process.arch) + "/bin/node", process.argv[1] + "/node");`;

function git(...args: readonly string[]): string | undefined {
  const { status, stdout, error } = spawnSync("git", args, { cwd: repository, encoding: "utf8" });
  if (error !== undefined) throw error;
  return status === 0 ? stdout.trim() : undefined;
}

/** The full hash of a hash, tag or branch. Throws if the history lacks it, or if it is too old to be packaged. */
export function packageableCommit(name: string): string {
  const hash = git("rev-parse", "--verify", "--quiet", "--end-of-options", `${name}^{commit}`);
  if (hash === undefined)
    throw new Error(`the history has no commit ${JSON.stringify(name)} (in a shallow clone: git fetch --unshallow)`);
  if (git("cat-file", "-e", `${hash}:${tools.bundle[0]}`) === undefined)
    throw new Error(`commit ${JSON.stringify(name)} is older than the packaging tool`);
  return hash;
}

async function run(cwd: string, program: string, ...args: readonly string[]): Promise<void> {
  const running = promisify(execFile)(program, args, { cwd, timeout: stepTimeoutMs, maxBuffer: 2 ** 24 });
  await running.finally(noteEnding(() => void running.child.kill()));
}

async function checkOutAndInstall(hash: string, tree: string): Promise<void> {
  mkdirSync(tree);
  await run(repository, "git", "archive", "--output", `${tree}.tar`, hash);
  await run(tree, "tar", "-xf", `${tree}.tar`);
  const { packageManager } = JSON.parse(readFileSync(join(tree, "package.json"), "utf8")) as { packageManager: string };
  await run(
    tree,
    "npx",
    "--yes",
    "--loglevel=error",
    "--allow-scripts=pnpm",
    packageManager,
    "install",
    "--frozen-lockfile",
  );
}

function removeAbandonedWork(cache: string): void {
  for (const path of globSync(join(cache, `${workPrefix}*`))) {
    const changedAtMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
    if (Date.now() - changedAtMs > abandonedAfterMs) rmSync(path, { recursive: true, force: true });
  }
}

/** The product gets its name by a rename, so it is complete or absent, also after an interruption. */
async function cachedBuild(commit: string, product: Product): Promise<string> {
  const hash = packageableCommit(commit);
  const cache = join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "revoada-builds");
  const directory = join(cache, hash, product);
  if (existsSync(directory)) return directory;
  mkdirSync(dirname(directory), { recursive: true });
  removeAbandonedWork(cache);
  const work = mkdtempSync(join(cache, workPrefix));
  using cleanup = new DisposableStack();
  cleanup.defer(() => rmSync(work, { recursive: true, force: true }));
  const tree = join(work, "tree");
  const output = join(work, product);
  await checkOutAndInstall(hash, tree);
  await run(tree, process.execPath, ...tools[product], output);
  if (product === "bundle") await run(tree, process.execPath, "--input-type=module", "--eval", copyNode, output);
  // After a power cut, the name could otherwise lead to empty files.
  await run(work, "sync", "--", ...globSync(join(output, "**")));
  try {
    renameSync(output, directory);
  } catch (error) {
    // Another process may have built the same commit meanwhile.
    if (!existsSync(directory)) throw error;
  }
  return directory;
}

/** Resolves with the directory that `pnpm bundle` writes at `commit`, and its Node. Other runs share it: copy it, and run the copy. */
export function bundleOfCommit(commit: string): Promise<string> {
  return cachedBuild(commit, "bundle");
}

/** Resolves with the path of this machine's `.deb` at `commit`. */
export async function debOfCommit(commit: string): Promise<string> {
  const directory = await cachedBuild(commit, "deb");
  const [deb] = globSync(join(directory, "*.deb"));
  if (deb === undefined) throw new Error(`${directory} holds no package: remove it, and run again`);
  return deb;
}
