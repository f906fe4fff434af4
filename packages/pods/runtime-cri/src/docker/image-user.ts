import { createReadStream } from "node:fs";
import { relative } from "node:path";
import { text as readText } from "node:stream/consumers";
import { PodRuntimeError } from "@revoada/fabric";
import { pinPath } from "@revoada/utils/runtime";
import { resolveInImage } from "./image-path.ts";

const maxTableBytes = 4 * 2 ** 20;

type Table = readonly (readonly string[])[];

async function readTable(root: string, file: string): Promise<Table> {
  const path = resolveInImage(root, file);
  if (path === undefined) return [];
  // A container that runs can have put a link there since.
  await using pinned = await pinPath(root, relative(root, path));
  // A pipe or a device would block the daemon.
  if (!pinned.stats.isFile() || pinned.stats.size === 0 || pinned.stats.size > maxTableBytes) return [];
  // It can also grow meanwhile.
  const content = await readText(createReadStream(pinned.path, { end: pinned.stats.size - 1 }));
  return content.split("\n").map((line) => line.trim().split(":"));
}

function checkedId(id: string): number {
  // A larger one could wrap around to root.
  if (/^\d+$/.test(id) && Number(id) < 2 ** 31) return Number(id);
  throw new PodRuntimeError("RUNTIME_FORBIDDEN_USER", `"${id}" is no valid id of a user or group`);
}

async function idOf(root: string, file: string, name: string): Promise<number> {
  const id = /^\d+$/.test(name) ? name : (await readTable(root, file)).find(([first]) => first === name)?.[2];
  if (id === undefined) throw new PodRuntimeError("RUNTIME_FORBIDDEN_USER", `the image has no "${name}" in ${file}`);
  return checkedId(id);
}

/** Resolves `USER[:GROUP]` in an image. Without a group, the runtime takes the user's own. */
export async function resolveUser(
  root: string,
  text: string,
): Promise<{ readonly uid: number; readonly gid?: number }> {
  const [user, group] = text.split(":");
  return {
    uid: await idOf(root, "/etc/passwd", user || "0"),
    ...(group && { gid: await idOf(root, "/etc/group", group) }),
  };
}

/** As {@link resolveUser}, with all groups. As under Docker, a given group is the only one, and a number without an entry has the group 0. */
export async function resolveAccount(
  root: string,
  text: string,
): Promise<{ readonly uid: number; readonly gid: number; readonly groups: readonly number[] }> {
  const { uid, gid } = await resolveUser(root, text);
  if (gid !== undefined) return { uid, gid, groups: [] };
  const users = await readTable(root, "/etc/passwd");
  const entry = users.find(([name]) => name === text.split(":", 1)[0]) ?? users.find((one) => one[2] === `${uid}`);
  if (entry === undefined) return { uid, gid: 0, groups: [] };
  const [name = "", , , ownGroup = ""] = entry;
  const memberships = (await readTable(root, "/etc/group")).filter((group) => group[3]?.split(",").includes(name));
  return { uid, gid: checkedId(ownGroup), groups: memberships.map((group) => checkedId(group[2] ?? "")) };
}
