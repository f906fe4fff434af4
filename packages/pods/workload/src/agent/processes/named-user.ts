import { execFile, type ExecFileException } from "node:child_process";
import { promisify } from "node:util";
import { PodRuntimeError, type RequestedUser, type RunProcess } from "@revoada/fabric";
import { defaultPath } from "./find-command.ts";

const lookupTimeoutMs = 10_000;
/** The status with which each tool exits for an unknown name. */
const unknownNameStatus = { id: 1, getent: 2 };

const isNumeric = (name: string): boolean => /^\d{1,10}$/.test(name);

/** Asks the system's own tools, so that LDAP and other NSS sources work. Resolves with undefined for an unknown name. */
async function query(command: keyof typeof unknownNameStatus, what: string, name: string): Promise<string | undefined> {
  const options = { timeout: lookupTimeoutMs, env: { PATH: defaultPath } };
  const result = await promisify(execFile)(command, [what, "--", name], options).catch((cause: ExecFileException) => {
    // A number needs no entry, nor a tool.
    if (cause.code === unknownNameStatus[command] || (cause.code === "ENOENT" && isNumeric(name))) return undefined;
    const why = cause.killed === true ? `no answer within ${lookupTimeoutMs / 1000} s` : cause.message.trim();
    throw new PodRuntimeError("RUNTIME_UNAVAILABLE", `cannot look up ${JSON.stringify(name)} with ${command}: ${why}`);
  });
  return result?.stdout.trim();
}

function numericId(kind: "user" | "group", name: string): number {
  if (isNumeric(name)) return Number(name);
  throw new PodRuntimeError("RUNTIME_FORBIDDEN_USER", `${kind} ${JSON.stringify(name)} does not exist on this node`);
}

async function lookUpUser(name: string): Promise<RequestedUser> {
  const [uid, gids] = await Promise.all([query("id", "-u", name), query("id", "-G", name)]);
  if (uid === undefined || gids === undefined) return { uid: numericId("user", name) };
  const [gid, ...groups] = gids.split(" ").map(Number) as [number, ...number[]];
  // The daemon's own user needs no switch, which only root could make.
  return Number(uid) === process.getuid?.() ? { uid: Number(uid) } : { uid: Number(uid), gid, groups };
}

async function lookUpGroup(name: string): Promise<number> {
  const entry = await query("getent", "group", name);
  return numericId("group", entry?.split(":")[2] ?? name);
}

/** The names of the machine's user and group with this id. */
export async function namesOfId(id: number): Promise<readonly string[]> {
  const entries = await Promise.all(["passwd", "group"].map((database) => query("getent", database, String(id))));
  return entries.flatMap((entry) => entry?.split(":", 1) ?? []);
}

/** Resolves user and group names to ids. Rejects with `RUNTIME_FORBIDDEN_USER` for an unknown name. */
export async function namedUser({ user, group }: RunProcess = {}): Promise<RequestedUser> {
  return {
    ...(user === undefined ? {} : await lookUpUser(user)),
    ...(group === undefined ? {} : { gid: await lookUpGroup(group) }),
  };
}
