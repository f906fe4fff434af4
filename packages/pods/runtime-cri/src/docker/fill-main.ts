/** The process that fills volumes, which is all that a hung one can block. Its argument is a `FillTask`. */
import { statSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { RunMount } from "@revoada/fabric";
import { unlessCode } from "@revoada/utils";
import { pinPath, resolveMountSource } from "@revoada/utils/runtime";
import { fillVolume } from "./fill-volume.ts";
import { resolveInImage } from "./image-path.ts";
import type { FillTask } from "./setup.ts";

async function create({ source }: RunMount): Promise<void> {
  await using parent = await pinPath("/", dirname(source));
  await mkdir(join(parent.path, basename(source)), 0o755).catch(unlessCode("EEXIST"));
}

async function fill(root: string, mount: RunMount): Promise<void> {
  await using volume = await pinPath("/", resolveMountSource({ ...mount, isExternal: false }));
  const source = resolveInImage(root, mount.path);
  const isDirectory = source !== undefined && statSync(source).isDirectory();
  if (volume.stats.isDirectory()) fillVolume(isDirectory ? source : undefined, volume.path);
}

const { root, named, anonymous } = JSON.parse(process.argv[2] ?? "") as FillTask;
process.umask(0o022);
for (const mount of [...named, ...anonymous]) {
  try {
    if (anonymous.includes(mount)) await create(mount);
    await fill(root, mount);
  } catch (error) {
    process.stderr.write(`failed to fill the volume at ${mount.path} from the image: ${(error as Error).message}\n`);
    process.exitCode = 1;
  }
}
