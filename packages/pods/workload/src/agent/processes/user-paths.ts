import { execFile } from "node:child_process";
import { existsSync, realpathSync, statSync } from "node:fs";
import { chmod, mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { PodRuntimeError, type RunPathRule, type RunUser } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { isWithin, removeTree } from "@revoada/utils/runtime";
import { userDirectories } from "../../core/agent/user-directories.ts";
import type { LaunchPathRule } from "../../supervisor/path-rules.ts";
import { asUser, toolPath } from "../../supervisor/setup-tools.ts";

const toolTimeoutMs = 10_000;
/** Of two rules for one path, the later in this list holds. */
const precedence: readonly RunPathRule["access"][] = ["writable", "read-only", "private", "empty", "hidden"];

/** Resolves with undefined if the command fails. */
export async function runTool([file = "", ...args]: readonly string[]): Promise<string | undefined> {
  const options = { timeout: toolTimeoutMs, cwd: "/", env: { PATH: toolPath } };
  return (await promisify(execFile)(file, args, options).catch(ignore("the callers report the failure")))?.stdout;
}

function isDirectory(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}

async function specifiersOf(user: RunUser | undefined): Promise<Readonly<Record<string, string>>> {
  const uid = String(user?.uid ?? process.getuid?.());
  const gid = String(user?.gid ?? process.getgid?.());
  const [name, , , , , home = ""] = (await runTool(["getent", "passwd", uid]))?.split(":") ?? [];
  const places = {
    uid,
    home: isDirectory(home) ? home : undefined,
    hasRuntimeDirectory: isDirectory(`/run/user/${uid}`),
  };
  return { ...userDirectories(places), h: home || "/", u: name ?? uid, U: uid, G: gid };
}

async function create({ path, create: wanted }: RunPathRule, user: RunUser | undefined): Promise<void> {
  if (wanted === undefined || existsSync(path)) return;
  const mode = wanted.mode.toString(8);
  const script = wanted.type === "file" ? 'umask "$2" && : >>"$1"' : 'umask 22 && mkdir -p -m "$0" -- "$1"';
  await runTool([...asUser(user), "sh", "-c", script, mode, path, (0o777 & ~wanted.mode).toString(8)]);
}

/** False for an opening that would only take access away. */
function opensAnything({ path, access }: LaunchPathRule, others: readonly LaunchPathRule[]): boolean {
  const around = others.filter((one) => isWithin(path, one.path)).toSorted((a, b) => a.path.length - b.path.length);
  const outer = around.at(-1)?.access ?? "writable";
  return outer !== "writable" && outer !== access;
}

/**
 * Resolves path rules for a user on this node, and creates what they ask for. Private directories are made anew below
 * `directory`. Rejects with `RUNTIME_START_FAILED` for a missing path that is not optional.
 */
export async function resolvePathRules(
  rules: readonly RunPathRule[],
  user: RunUser | undefined,
  directory: string,
): Promise<readonly LaunchPathRule[]> {
  const specifiers = rules.some(({ path }) => path.includes("%")) ? await specifiersOf(user) : {};
  const replace = (whole: string, letter: string): string => (letter === "%" ? letter : (specifiers[letter] ?? whole));
  const expanded = rules.map((rule) => ({ ...rule, path: resolve("/", rule.path.replaceAll(/%(.)/g, replace)) }));
  for (const rule of expanded) await create(rule, user);
  const existing = expanded
    .flatMap(({ path, access, isOptional, isOpening = false }) => {
      if (existsSync(path)) return { path: realpathSync(path), access, isOpening };
      if (isOptional === true) return [];
      throw new PodRuntimeError("RUNTIME_START_FAILED", `failed to make ${path} ${access}: it does not exist`);
    })
    .toSorted((a, b) => precedence.indexOf(a.access) - precedence.indexOf(b.access));
  const restrictions = existing.filter(({ isOpening }) => !isOpening);
  const wanted = existing.filter((rule) => !rule.isOpening || opensAnything(rule, restrictions));
  const resolved = [...new Map(wanted.map(({ path, access }) => [path, access]))].map(
    ([path, access], index): LaunchPathRule =>
      access === "private" ? { path, access, source: join(directory, String(index)) } : { path, access },
  );
  if (existsSync(directory)) await removeTree(directory);
  for (const source of resolved.flatMap((rule) => rule.source ?? [])) {
    await mkdir(source, { recursive: true });
    await chmod(source, 0o1777);
  }
  return resolved;
}
