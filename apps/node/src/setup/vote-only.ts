/** `join --vote-only` takes the line that `init` prints for the machines that run programs. */
import type { ConfigSources, ExplainedSetting } from "../config/config.ts";
import type { FaceSetting } from "../config/face-setting.ts";

/** What that line can say about programs. It never has the defaults, so `--processes on` is the operator's, and is refused. */
const programFlags: Readonly<Record<string, (value: string) => boolean>> = {
  containers: (value) => value !== "auto",
  processes: (value) => value === "own-user" || value === "off",
  "process-ids": () => true,
  "pod-network": () => true,
  "address-hook": () => true,
  "address-interface": (value) => value === "lo",
  "kubelet-dir": () => true,
  "registry-mirror": () => true,
};

/** The names of the given flags that are meant for the other machines. */
export function flagsForOthers({ flag }: ConfigSources): readonly string[] {
  return Object.entries(programFlags).flatMap(([name, isInLine]) => {
    const value = flag(name);
    return value !== undefined && isInLine(value) ? name : [];
  });
}

/** Their controllers and file formats stay, for `revoada apply` and for a time without another master. */
export function unserved(faces: readonly FaceSetting[]): readonly FaceSetting[] {
  return faces.map((face) => ({ ...face, serve: false }));
}

export function withUnservedFaces(given: readonly ExplainedSetting[]): readonly ExplainedSetting[] {
  return given.map((one) => (one.name === "faces" ? { ...one, value: unserved(one.value as FaceSetting[]) } : one));
}
