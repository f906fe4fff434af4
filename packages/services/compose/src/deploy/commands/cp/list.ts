/** Lists the files of a service, as they are or as they were. */
import { choosePoint } from "@revoada/workload/internal/objects";
import { recordName } from "../../../names.ts";
import { apiOf, type ProjectTarget } from "../../api/project-api.ts";
import { runScript } from "../../cluster/pod-script.ts";
import { readLiveWorkloads } from "../../cluster/workloads.ts";
import { requireHistory } from "../../history/project-history.ts";
import { openPathAt, pathsIn, placesAt, placesOf } from "./at-point.ts";
import { copyFailure, namesDirectory } from "./destination-rules.ts";
import { openPath, type ServicePath } from "./path-access.ts";

/** A name can hold a line break, but no slash. So each entry ends in both. */
const listScript = `format='%f %s %Y %n/'
  if [ -d "$1" ] && { [ -n "$2" ] || [ ! -L "$1" ]; }; then cd "$1"; find . -mindepth 1 -maxdepth 1 -exec stat -c "$format" {} +
  elif [ -e "$1" ] || [ -L "$1" ]; then cd "\${1%/*}/"; stat -c "$format" "./\${1##*/}"
  else echo missing; fi`;
const entryPattern = /([\da-f]+) (\d+) (-?\d+) \.\/([^/]+)\/\n/g;

/** By the bits `S_IFMT` of a mode. */
const types: Readonly<Record<number, FileEntry["type"]>> = {
  0o100000: "file",
  0o040000: "directory",
  0o120000: "link",
};

/** One entry of a directory. */
export interface FileEntry {
  readonly name: string;
  readonly type: "file" | "directory" | "link" | "special";
  readonly bytes: number;
  readonly modifiedMs: number;
}

/** What is in a directory of a service, or one other file, by name. Rejects as `copyFromService` does. */
export async function listFiles(target: ProjectTarget, wanted: ServicePath): Promise<readonly FileEntry[]> {
  const api = apiOf(target);
  const follows = namesDirectory(wanted.path);
  await using access = await (wanted.at === undefined
    ? openPath(api, wanted)
    : openPathAt(api, wanted, wanted.at, follows));
  const output = await runScript(api, {
    ...access.shell,
    script: listScript,
    words: [access.path, follows ? "follow" : ""],
  });
  if (output === "missing\n") throw copyFailure(`${wanted.service} has no ${wanted.path}`);
  await access.confirm?.();
  const entries = Array.from(output.matchAll(entryPattern), ([, mode = "", bytes, seconds, name = ""]) => ({
    name,
    type: types[Number.parseInt(mode, 16) & 0o170000] ?? "special",
    bytes: Number(bytes),
    modifiedMs: 1000 * Number(seconds),
  }));
  return entries.toSorted((one, other) => (one.name < other.name ? -1 : 1));
}

/** The paths at which a service has, or last had, volumes in claims. With `at`, those that the history covers. */
export async function listVolumePaths(target: ProjectTarget, service: string, at?: string): Promise<readonly string[]> {
  const api = apiOf(target);
  const present = async () => placesOf(service, await readLiveWorkloads(api), await api.get("ConfigMap", recordName));
  if (at === undefined)
    return [...(await present())].flatMap(([path, place]) => (place.startsWith("claim ") ? path : [])).toSorted();
  const history = await requireHistory(api);
  return pathsIn(history, placesAt(service, history, choosePoint(history, at, Date.now())) ?? (await present()));
}
