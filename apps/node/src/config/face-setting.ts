import { builtinFaces } from "../builtins.ts";
import { parsePackages } from "./package-setting.ts";

/** One entry of the setting `faces`: a package and the settings of its face. */
export interface FaceSetting {
  readonly package: string;
  /** `false` loads all of the face but its API. */
  readonly serve?: unknown;
  readonly [name: string]: unknown;
}

/** Faces as a file lists them (`- package: kubernetes`), or as texts such as `kubernetes?listen=127.0.0.1:6443`. */
export function parseFaces(value: unknown): readonly FaceSetting[] {
  return parsePackages(value, "faces", "kubernetes?listen=127.0.0.1:6443").map((face) => ({
    ...face,
    package: builtinFaces.find(({ name }) => name === face.package)?.package ?? face.package,
  }));
}
