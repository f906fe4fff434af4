import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { ignore } from "@revoada/utils";
import { emulates } from "./core/architectures.ts";

/** True if the kernel runs programs of this architecture through an emulator, such as qemu-user-static. */
export async function isEmulated(architecture: string, directory = "/proc/sys/fs/binfmt_misc"): Promise<boolean> {
  const names = await readdir(directory).catch(ignore("the kernel has no binfmt_misc", []));
  const read = (name: string): Promise<string> =>
    readFile(join(directory, name), "utf8").catch(ignore("register cannot be read, and entries come and go", ""));
  if (!(await read("status")).startsWith("enabled")) return false;
  return (await Promise.all(names.map(read))).some((entry) => emulates(entry, architecture));
}
