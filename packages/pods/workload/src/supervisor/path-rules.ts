import { chmodSync, chownSync, existsSync, mkdirSync, readFileSync, type Stats, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import type { RunPathRule } from "@revoada/fabric";
import { isWithin, type MountEntry, parseMountTable } from "@revoada/utils/runtime";
import { mount, type MountNamespace, type NamespaceFile } from "./mount-namespace.ts";
import { batchEntries, fstabField, ignoreUnusable, makeMountPoint } from "./mount-points.ts";
import { isRoot } from "./setup-tools.ts";

/** A rule for a path that exists and has no symbolic links. */
export interface LaunchPathRule extends Pick<RunPathRule, "path" | "access"> {
  /** The directory that stands in for a `private` one. */
  readonly source?: string;
}

interface View {
  readonly namespace: MountNamespace;
  /** The program's future root, in a directory that only this process can write to. */
  readonly root: string;
}

/** No setuid program depends on what is in these. */
const harmlessToReplace = new Set(["/home", "/root", "/run/user", "/tmp", "/var/tmp"]);

const isReplaced = ({ access }: LaunchPathRule): boolean => access !== "read-only" && access !== "writable";

/** True if a rule could remove or replace files that setuid programs trust. */
export function replacesHostFiles(rules: readonly LaunchPathRule[]): boolean {
  return rules.some((rule) => isReplaced(rule) && !harmlessToReplace.has(rule.path));
}

function copyRights({ uid, gid, mode }: Stats, target: string): void {
  if (isRoot) chownSync(target, uid, gid);
  chmodSync(target, mode & 0o7777);
}

/** Recreates the way to `path` in the empty stand-in of `directory`. It has the host's owners and modes, so that nobody gets further than on the host. */
async function makeWay({ namespace, root }: View, directory: string, path: string): Promise<void> {
  let current = directory;
  for (const name of relative(directory, path).split("/")) {
    await using parent = await namespace.pin(root, current);
    await using original = await namespace.pin("/", (current = join(current, name)));
    if (existsSync(join(parent.path, name))) continue;
    await makeMountPoint(parent.path, name, original.stats.isDirectory());
    await using made = await namespace.pin(parent, name);
    copyRights(original.stats, made.path);
  }
}

async function hide({ namespace, root }: View, path: string, mayEnter: boolean): Promise<void> {
  await using target = await namespace.pin(root, path);
  if (!target.stats.isDirectory()) {
    // Nothing can be bound from the parent of `root` itself.
    const stage = join(dirname(root), "hidden");
    if (!existsSync(namespace.outside(stage))) {
      mkdirSync(namespace.outside(stage));
      await namespace.run(mount("-t", "tmpfs", "tmpfs", stage));
      writeFileSync(namespace.outside(join(stage, "file")), "", { mode: 0 });
    }
    return await namespace.run(mount("--bind", join(stage, "file"), target.operand));
  }
  const { uid, gid, mode } = target.stats;
  const owner = isRoot ? `,uid=${uid},gid=${gid}` : "";
  const options = mayEnter ? `mode=${isRoot ? (mode & 0o777).toString(8) : "755"}${owner}` : "mode=0";
  await namespace.run(mount("-t", "tmpfs", "-o", `nosuid,nodev,${options}`, "tmpfs", target.operand));
}

/** Gives a rule's path a mount of its own. `rules` are sorted from the outside in. */
async function mountRule(view: View, rule: LaunchPathRule, rules: readonly LaunchPathRule[]): Promise<void> {
  const { namespace, root } = view;
  const { path, access } = rule;
  const outer = rules.findLast((other) => other.path !== path && isWithin(path, other.path));
  const isCovered = outer !== undefined && isReplaced(outer);
  if (path === "/" && isReplaced(rule)) throw new Error("the program needs the root directory");
  if (path === "/") return;
  if (isCovered) await makeWay(view, outer.path, path);
  const hasOpenings = rules.some((other) => other !== rule && isWithin(other.path, path));
  if (access === "hidden" || access === "empty") return hide(view, path, hasOpenings || access === "empty");
  await using source = await namespace.pin(isCovered || access === "private" ? "/" : root, rule.source ?? path);
  await using target = await namespace.pin(root, path);
  await namespace.run(mount("--rbind", source.operand, target.operand));
}

function mountsOf({ namespace, root }: View): readonly MountEntry[] {
  return parseMountTable(readFileSync(`/proc/${namespace.pid}/mountinfo`, "utf8")).flatMap((entry) =>
    isWithin(entry.path, root) ? { ...entry, path: join("/", relative(root, entry.path)) } : [],
  );
}

/** Undefined for a mount that another one covers, or that is unusable. */
async function pinMount({ namespace, root }: View, { id, path }: MountEntry): Promise<NamespaceFile | undefined> {
  const pinned = await namespace
    .pin(root, path)
    .catch((error: NodeJS.ErrnoException) =>
      /^(RUNTIME|ENOTDIR)/.test(error.code ?? "") ? undefined : ignoreUnusable(error),
    );
  if (pinned === undefined) return undefined;
  if (readFileSync(`/proc/self/fdinfo/${basename(pinned.path)}`, "latin1").includes(`mnt_id:\t${id}\n`)) return pinned;
  await pinned[Symbol.asyncDispose]();
  return undefined;
}

/** Before Linux 5.12 and util-linux 2.39 no remount is recursive. One call of `mount` takes a batch. */
async function makeReadOnly(view: View, entries: readonly MountEntry[]): Promise<void> {
  const pins = new Map<number, NamespaceFile>();
  const file = join(dirname(view.root), "read-only.fstab");
  let table = "";
  try {
    for (const entry of entries) {
      const pinned = await pinMount(view, entry);
      if (pinned === undefined) continue;
      pins.set(entry.id, pinned);
      // A remount clears the flags that it does not repeat.
      const flags = entry.flags.filter((flag) => /^(no\w+|relatime)$/.test(flag));
      table += `none ${fstabField(pinned.operand)} none ${["remount", "bind", "ro", ...flags].join(",")} 0 0\n`;
    }
    writeFileSync(view.namespace.outside(file), table);
    await view.namespace.run(mount("--all", "--fstab", file));
  } finally {
    for (const pinned of pins.values()) await pinned[Symbol.asyncDispose]();
  }
  const left = mountsOf(view).find(({ id, flags }) => pins.has(id) && flags.includes("rw"));
  if (left !== undefined) throw new Error(`failed to make ${left.path} read-only`);
}

/** Where the agent and CSI drivers mount the volumes of pods. */
const pluginMount = /\/(volumes\/(plugins|sub-paths)|kubernetes\.io[~/]csi)\//;

/** Takes the volumes of other pods out of the view. To make one read-only it would have to be opened, and it may hang. */
async function dropPluginMounts(view: View): Promise<void> {
  const paths = mountsOf(view).flatMap(({ path }) => (pluginMount.test(path) ? join(view.root, path) : []));
  const script = 'umount --no-mtab --no-canonicalize --internal-only --lazy "$@" 2>/dev/null || true';
  if (paths.length > 0) await view.namespace.run(["sh", "-c", script, "sh", ...paths.toReversed()]);
}

/** Restricts a program's view of the host's files. The rule with the longest path decides. */
export async function applyPathRules(view: View, given: readonly LaunchPathRule[]): Promise<void> {
  const rules = given.toSorted((a, b) => a.path.length - b.path.length);
  for (const rule of rules)
    await mountRule(view, rule, rules).catch((cause: Error) => {
      throw new Error(`failed to make ${rule.path} ${rule.access}: ${cause.message}`, { cause });
    });
  if (rules.some(({ access }) => access === "read-only")) await dropPluginMounts(view);
  const writable = mountsOf(view).filter(({ path, type, flags }) => {
    const { access = "writable" } = rules.findLast((rule) => isWithin(path, rule.path)) ?? {};
    // Opening an automount point would trigger it.
    return access !== "writable" && access !== "private" && flags.includes("rw") && type !== "autofs";
  });
  while (writable.length > 0) await makeReadOnly(view, writable.splice(0, batchEntries));
}
