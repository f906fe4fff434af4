/** Where the first data of a volume can come from, besides the project's directory. */
import { posix } from "node:path";
import { shellWord } from "@revoada/utils";
import type { AccessRecord } from "@revoada/workload/internal/objects";
import type { ClaimedVolume, DataImport, Translation } from "../../../types.ts";

/** Docker, or an export. */
export interface DataSource {
  /** The volumes that it has, for `TranslateOptions.provided`. */
  readonly provided: readonly string[];
  /** Who could visit the project that it came from. */
  readonly access?: AccessRecord | undefined;
  /** All imports of an `up`, also those that the translation lists. Rejects with `COMPOSE_REFUSED`. */
  importsFor(translation: Translation): Promise<readonly DataImport[]>;
}

/** Whether an import may fill it. A claim that the user has made is theirs to fill. */
export function awaitsData({ isNew, startsEmpty, from, subPath }: ClaimedVolume): boolean {
  return isNew && !startsEmpty && from === undefined && subPath !== "";
}

export function importInto({ volume, claim, subPath, service }: ClaimedVolume, source: string): DataImport {
  return { volume, source, claim, subPath, service };
}

/** The volume of a name such as `web/var/cache`: one of the file, or else a `VOLUME` of the service's image. */
export function anonymousVolume(volumes: readonly ClaimedVolume[], name: string): ClaimedVolume | undefined {
  const [service, ...target] = name.split("/");
  const declared = volumes.find(({ volume }) => volume === name);
  const home = volumes.find((one) => one.kind === "image" && one.service === service);
  const directory = encodeURIComponent(target.join("/"));
  if (declared !== undefined || home === undefined || /^\.*$/.test(directory)) return declared;
  return { ...home, volume: name, subPath: posix.join(home.subPath, directory) };
}

/** The name by which flags know it. The volumes of an image have their settings together. */
function settingName({ kind, service, volume }: ClaimedVolume): string {
  return kind === "image" ? `${service}:image` : volume;
}

/** The flags that make `up` ignore what Docker or an export has for these volumes. */
export function ignoringFlags(volumes: readonly ClaimedVolume[]): string {
  return [...new Set(volumes.map((one) => `--volume ${shellWord(settingName(one))}:content=empty`))].join(" ");
}
