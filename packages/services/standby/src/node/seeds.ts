import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { programsKey } from "@revoada/pod-host/internal/keys";
import { allStored, volumeDirectory, type VolumeNode, whyDiskMissing } from "@revoada/pod-host/internal/volumes";
import { shellWord } from "@revoada/utils";
import { removeTree } from "@revoada/utils/runtime";
import { usableObject } from "@revoada/workload/internal/controller";
import { type PersistentVolume, placeOfVolume, unsoundMark } from "@revoada/workload/internal/objects";
import { refuse } from "../requests.ts";
import type { Seeds } from "./context.ts";

/** Seeds are directories of local volumes, and follow their rules. */
export function localSeeds(host: VolumeNode): Seeds {
  const isProvisioned = (directory: string): boolean => dirname(resolve(directory)) === volumeDirectory(host, "claims");
  const volumes = async (): Promise<readonly PersistentVolume[]> =>
    (await allStored(host, { group: "", kind: "PersistentVolume" })).map((stored) => usableObject(stored));
  return {
    async check(directory, claim) {
      const mark = join(directory, unsoundMark);
      if (existsSync(mark))
        refuse(`it was copied under a running program. Keep only its sound files, then run: rm ${shellWord(mark)}`);
      const volume = isProvisioned(directory)
        ? undefined
        : (await volumes()).find((one) => placeOfVolume(one) === directory);
      const absence = volume && (await whyDiskMissing(volume, directory, volumeDirectory(host, "disks")));
      if (absence !== undefined) refuse(absence);
      if (await host.service(programsKey)?.usesClaim?.(claim)) refuse(`a program may still write to ${directory}`);
    },
    async release(directory) {
      if (!isProvisioned(directory)) return;
      const isNamed = (await volumes()).some((one) => placeOfVolume(one)?.split("/").includes(basename(directory)));
      if (isNamed) return;
      // A mount or an immutable file in it must not hold up the volume. `revoada df` lists what is left.
      await removeTree(directory).catch((error: unknown) =>
        host.logger.warn("failed to delete the former directory of a converted claim", { directory, error }),
      );
    },
  };
}
