import { translate, type TranslateOptions, type Translation } from "@revoada/compose";
import {
  type Container,
  type Deployment,
  type DockerOptions,
  dockerOptionsAnnotation,
  type PodTemplateSpec,
  type Secret,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { ComposeRefusedError } from "../src/errors.ts";
import { recordName } from "../src/names.ts";
import { needsOf } from "../src/translate.ts";
import type { LocalFile, LocalPath, Problem } from "../src/types.ts";

export type Services = Readonly<Record<string, object>>;

interface Options extends TranslateOptions {
  /** Further keys of the top level. */
  readonly top?: object;
  readonly outline?: object;
  /** Other paths are missing. */
  readonly local?: Readonly<Record<string, LocalPath>>;
}

/** Translates the project `shop` in `/shop`. Services are given as Compose prints them, and get an image. */
export function convert(services: Services, { top, outline, local, ...options }: Options = {}): Translation {
  const withImages = Object.entries(services).map(([name, service]) => [name, { image: "app:1", ...service }]);
  const config = { name: "shop", services: Object.fromEntries(withImages), ...top };
  const project = { config, outline, directory: "/shop" };
  const files = new Map(needsOf(project).paths.map((path) => [path, local?.[path] ?? ({ type: "missing" } as const)]));
  return translate(project, { files, updatesFollowed: true, ...options });
}

const linesOf = (problems: readonly Problem[]): string =>
  problems.map(({ path, message }) => `${path}: ${message}`).join("\n");

export const warningsOf = ({ warnings }: Translation): string => linesOf(warnings);

export function refusals(services: Services, options?: Options): string {
  try {
    convert(services, options);
    return "";
  } catch (error) {
    if (error instanceof ComposeRefusedError) return linesOf(error.problems);
    throw error;
  }
}

export const allOf = ({ objects }: Translation, kind: string) => objects.filter((object) => object.kind === kind);

export function find(translation: Translation, kind: string, name: string | undefined): KubernetesObject {
  const found = allOf(translation, kind).find(({ metadata }) => metadata.name === name);
  if (found === undefined) throw new Error(`there is no ${kind} ${name}`);
  return found;
}

/** The cluster once these objects are applied. */
export const after = (translation: Translation) => ({
  record: find(translation, "ConfigMap", recordName),
  claims: allOf(translation, "PersistentVolumeClaim"),
});

export const podOf = (translation: Translation, name = "web"): PodTemplateSpec =>
  (find(translation, "Deployment", name) as Deployment).spec.template;

export const containerOf = (translation: Translation, name = "web") =>
  podOf(translation, name).spec.containers[0] as Container;

export const dockerOptionsOf = (translation: Translation, name = "web"): DockerOptions =>
  JSON.parse(podOf(translation, name).metadata?.annotations?.[dockerOptionsAnnotation] ?? "")[name];

export const secretValue = (translation: Translation, name: string | undefined, key: string): string =>
  Buffer.from((find(translation, "Secret", name) as Secret).data?.[key] ?? "", "base64").toString("latin1");

/** The mode and content of each file that `web` gets from a Secret, by its path in the container. */
export function shippedTo(translation: Translation): Record<string, unknown> {
  const files: Record<string, unknown> = {};
  for (const { name, mountPath, subPath = "" } of containerOf(translation).volumeMounts ?? []) {
    const sources = podOf(translation).spec.volumes?.find((one) => one.name === name)?.projected?.sources;
    for (const { secret } of sources ?? [])
      for (const { key, path, mode } of secret?.items ?? [])
        files[path.replace(subPath, mountPath)] = [mode, secretValue(translation, secret?.name, key)];
  }
  return files;
}

export const volume = (source: string, target = "/data", more = {}) => ({ type: "volume", source, target, ...more });
export const bind = (source: string, target = "/data", more = {}) => ({ type: "bind", source, target, ...more });
export const port = (published: string, target: number, more = {}) => ({ published, target, ...more });
export const file = (text: string, mode = 0o644, uid = 0) =>
  ({ type: "file", mode, uid, gid: uid, content: Buffer.from(text, "latin1") }) as const;
export const directory = (files: Record<string, LocalFile>): LocalPath => ({
  type: "directory",
  files: new Map(Object.entries(files)),
});
