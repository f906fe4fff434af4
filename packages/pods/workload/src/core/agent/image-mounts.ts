import type { RunImageMount } from "@revoada/fabric";
import { pullPolicyOf } from "../../defaults/container.ts";
import type { Container } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";
import { expand } from "./expand.ts";
import type { Unresolved } from "./fields.ts";

/** A container's mounts of image volumes. As for containers, an image without a tag or with `latest` is always pulled by default. */
export function imageMountsOf(
  { spec }: Pod,
  { volumeMounts = [] }: Container,
  environment: Readonly<Record<string, string>>,
): readonly RunImageMount[] | Unresolved {
  const mounts = volumeMounts.flatMap(
    ({ name: volume, mountPath: path, subPath = "", subPathExpr }): RunImageMount[] => {
      const source = spec.volumes?.find(({ name }) => name === volume)?.image;
      if (source === undefined) return [];
      const { reference: image = "", pullPolicy = pullPolicyOf(image) } = source;
      return [
        {
          volume,
          image,
          pullPolicy,
          path,
          subPath: subPathExpr === undefined ? subPath : expand(subPathExpr, environment),
        },
      ];
    },
  );
  const stray = mounts.find(({ subPath }) => subPath.startsWith("/") || subPath.split("/").includes(".."));
  return stray === undefined
    ? mounts
    : { problem: `subPath ${stray.subPath} of volume "${stray.volume}" leads out of it` };
}
