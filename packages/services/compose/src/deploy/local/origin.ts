/** What the record knows of the directory from which the last `up` came. */
import { createHash } from "node:crypto";
import { hostname } from "node:os";
import { resolve } from "node:path";
import type { KubernetesObject } from "@revoada/workload/objects";
import { repositoryOf } from "../../names.ts";
import { parseRecord } from "../../record.ts";
import { filesOf } from "../../storage/local-files.ts";
import { followsLocal } from "../../storage/place.ts";
import type { ComposeProject } from "../../types.ts";
import { readLocalPath } from "./local-files.ts";

const prefix = "compose.revoada.dev/";
/** Two apps that share only these are not the same. */
const commonImage =
  /(^|\/)(postgres|mysql|mariadb|mongo|redis|valkey|memcached|rabbitmq|nginx|caddy|traefik|alpine|busybox)$/;

interface Config {
  readonly services?: Readonly<Record<string, { readonly image?: string }>>;
  readonly secrets?: Readonly<Record<string, { readonly file?: string }>>;
  readonly configs?: Readonly<Record<string, { readonly file?: string }>>;
}

/** The annotations of the record. Release 0.5.0 wrote only `directory` and `images`. */
export interface Origin {
  /** The uid of the first record. It ends with `down --purge`, and outlasts a restore. */
  readonly id: string;
  readonly directory: string | undefined;
  readonly host: string | undefined;
  readonly images: readonly string[];
  /** See {@link fingerprintOf}. */
  readonly fingerprint: string | undefined;
  /** Whether that directory and its data have got their marks. */
  readonly isMarked: boolean;
}

export function originOf({ metadata: { uid = "", annotations = {} } }: KubernetesObject): Origin {
  const read = (key: string): string | undefined => annotations[prefix + key];
  return {
    id: read("id") ?? uid,
    directory: read("directory"),
    host: read("host"),
    images: read("images")?.split(",") ?? [],
    fingerprint: read("fingerprint"),
    isMarked: read("marked") === "true",
  };
}

export function withOrigin(record: KubernetesObject, { images, isMarked, ...texts }: Origin): KubernetesObject {
  const pairs = Object.entries({ ...texts, images: images.join(), marked: String(isMarked) });
  const annotations = Object.fromEntries(pairs.flatMap(([key, value]) => (value ? [[prefix + key, value]] : [])));
  return {
    ...record,
    metadata: { ...record.metadata, annotations: { ...record.metadata.annotations, ...annotations } },
  };
}

export const mayBeThisHost = ({ host }: Origin): boolean => host === undefined || host === hostname();

/** Names the directory for a message, with its machine if that is another. */
export const whereIs = (origin: Origin): string =>
  mayBeThisHost(origin) ? `${origin.directory}` : `${origin.host}:${origin.directory}`;

export function repositoriesOf({ config }: ComposeProject): readonly string[] {
  return [...new Set(Object.values((config as Config).services ?? {}).map(({ image }) => repositoryOf(image)))];
}

export function isSameApp(earlier: readonly string[], project: ComposeProject): boolean {
  const distinctive = earlier.filter((image) => !commonImage.test(image));
  return repositoriesOf(project).some((image) => (distinctive.length > 0 ? distinctive : earlier).includes(image));
}

/** Equal for two checkouts that would deploy the same: a digest of the resolved file and of the files that it ships. */
export async function fingerprintOf({ config, directory }: ComposeProject, record: KubernetesObject): Promise<string> {
  const { secrets = {}, configs = {} } = config as Config;
  const shipped = [...parseRecord(record).places].flatMap(([volume, place]) => (followsLocal(place) ? volume : []));
  const files = [...Object.values(secrets), ...Object.values(configs)].flatMap(({ file }) => file ?? []);
  const hash = createHash("sha256").update(JSON.stringify(config).replaceAll(`"${directory}`, '".'));
  for (const path of [...shipped, ...files])
    for (const [name, { content }] of filesOf(await readLocalPath(resolve(directory, path))))
      hash.update(`${name} ${content.length}\n`).update(content);
  return hash.digest("hex").slice(0, 16);
}
