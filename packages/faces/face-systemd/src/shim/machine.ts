import { constants } from "node:fs";
import { scratchDirectoryOf, userDirectories } from "@revoada/workload/internal/controller";
import { parseEnvironmentFile, toVariables } from "../unit-file/environment.ts";
import type { MachineFacts } from "../unit-file/specifiers.ts";
import type { ShimChannel } from "./channel.ts";

/** The machine on which a shim runs, as the unit's user sees it. */
export interface Machine {
  readonly channel: ShimChannel;
  readonly facts: MachineFacts;
  /** The pod's environment. */
  readonly environment: readonly string[];
  /** Stands in for the home and runtime directories of a user who has none. */
  readonly scratch: string;
}

export interface FileStatus {
  readonly exists: boolean;
  readonly isDirectory: boolean;
  readonly isLink: boolean;
  readonly isExecutable: boolean;
  readonly hasContent: boolean;
  readonly isReadOnly: boolean;
}

export async function stat(channel: ShimChannel, path: string): Promise<FileStatus> {
  const [mode = 0, size = 0, link, readOnly] = ((await channel.query("stat", path)) ?? "").split(" ").map(Number);
  const isFile = (mode & constants.S_IFMT) === constants.S_IFREG;
  return {
    exists: mode !== 0,
    isDirectory: (mode & constants.S_IFMT) === constants.S_IFDIR,
    isLink: link === 1,
    isExecutable: isFile && (mode & 0o111) !== 0,
    hasContent: isFile && size > 0,
    isReadOnly: readOnly === 1,
  };
}

/** The trimmed content of a file; empty when it cannot be read. */
export async function readText(channel: ShimChannel, path: string): Promise<string> {
  return ((await channel.query("read", path)) ?? "").trim();
}

export async function readOsRelease(channel: ShimChannel): Promise<Map<string, string>> {
  return toVariables(parseEnvironmentFile(await readText(channel, "/etc/os-release")));
}

/** The directories that a user's own systemd would use. */
async function directoriesOf(channel: ShimChannel, uid: string, home: string): Promise<MachineFacts> {
  const [runtime, own] = await Promise.all([stat(channel, `/run/user/${uid}`), stat(channel, home)]);
  return userDirectories({ uid, home: own.isDirectory ? home : undefined, hasRuntimeDirectory: runtime.isDirectory });
}

export async function inspectMachine(channel: ShimChannel): Promise<Machine> {
  const [identity = "", machineId, bootId, os] = await Promise.all([
    channel.query("identity"),
    readText(channel, "/etc/machine-id"),
    readText(channel, "/proc/sys/kernel/random/boot_id"),
    readOsRelease(channel),
  ]);
  const [
    pid = "",
    uid = "",
    gid = "",
    user,
    home = "",
    shell,
    group,
    host = "",
    kernel = "",
    cpu = "",
    ...environment
  ] = identity.split("\0");
  const scratch = scratchDirectoryOf(uid);
  const osKeys = { o: "ID", w: "VERSION_ID", W: "VARIANT_ID", B: "BUILD_ID", M: "IMAGE_ID", A: "IMAGE_VERSION" };
  const shortHost = host.replace(/\..*/, "");
  const facts = {
    ...Object.fromEntries(Object.entries(osKeys).map(([letter, key]) => [letter, os.get(key) ?? ""])),
    ...(uid === "0" ? {} : await directoriesOf(channel, uid, home)),
    ...(environment.some((variable) => variable.startsWith("SWITCH_IDS=")) ? { "!": "root" } : {}),
    $: pid,
    U: uid,
    G: gid,
    u: user || uid,
    g: group || gid,
    h: home || "/",
    s: shell || "/bin/sh",
    H: host,
    l: shortHost,
    q: shortHost,
    v: kernel,
    a: cpu === "aarch64" ? "arm64" : cpu.replace("_", "-"),
    m: machineId,
    b: bootId.replaceAll("-", ""),
  };
  return { channel, facts, environment, scratch };
}
