import { containersOf } from "../../helpers/pods.ts";
import type { ConfigMap, Secret } from "../../types/core.ts";
import type { KeyToPath, Volume, VolumeProjection } from "../../types/volume.ts";
import type { PodSources } from "./environment.ts";
import { fieldText, isUnresolved, type PodFacts, resourceText, type Unresolved } from "./fields.ts";

/** One file of a volume. */
export interface VolumeFile {
  /** Relative, with `/` between its parts. */
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly mode: number;
}

const encoder = new TextEncoder();

const defaultFileMode = 0o644;

/** Items can name one key many times, so a small pod could fill the disk. The limits are for all its volumes together. */
const maxFiles = 50_000;
const maxBytes = 64 * 1024 * 1024;

const contents = new WeakMap<ConfigMap | Secret, ReadonlyMap<string, Uint8Array>>();
const fitting = new WeakMap<PodSources, PodFacts["pod"]["spec"]>();

function contentOf(source: ConfigMap | Secret): ReadonlyMap<string, Uint8Array> {
  const known = contents.get(source);
  if (known !== undefined) return known;
  const isConfigMap = source.kind === "ConfigMap";
  const { data = {}, binaryData = {} } = source as ConfigMap;
  const { stringData = {} } = source as Secret;
  const texts = Object.entries(isConfigMap ? data : stringData).map(
    ([key, text]) => [key, encoder.encode(text)] as const,
  );
  const encoded = Object.entries(isConfigMap ? binaryData : data).map(
    ([key, text]) => [key, Uint8Array.fromBase64(text)] as const,
  );
  const content = new Map([...encoded, ...texts]);
  contents.set(source, content);
  return content;
}

/** True for a relative path that stays inside its volume. */
function isInside(path: string): boolean {
  return path !== "" && !path.startsWith("/") && path.split("/").every((part) => part !== "..");
}

function filesOf(
  source: ConfigMap | Secret | undefined,
  wanted: {
    readonly name: string;
    readonly kind: string;
    readonly items?: readonly KeyToPath[];
    readonly optional?: boolean;
  },
  mode: number,
): readonly VolumeFile[] | Unresolved {
  const { name, kind, items = [], optional = false } = wanted;
  if (source === undefined) return optional ? [] : { problem: `${kind} "${name}" not found` };
  const content = contentOf(source);
  if (items.length === 0) return [...content].map(([path, bytes]) => ({ path, bytes, mode }));
  const files: VolumeFile[] = [];
  for (const item of items) {
    const bytes = content.get(item.key);
    if (bytes === undefined && !optional) return { problem: `${kind} "${name}" has no key ${item.key}` };
    if (bytes !== undefined) files.push({ path: item.path, bytes, mode: item.mode ?? mode });
  }
  return files;
}

function projectionFiles(
  projection: VolumeProjection,
  mode: number,
  facts: PodFacts,
  sources: PodSources,
  tokens: ReadonlyMap<string, string>,
): readonly VolumeFile[] | Unresolved {
  const { configMap, secret, downwardAPI, serviceAccountToken } = projection;
  if (configMap !== undefined) {
    const { name = "" } = configMap;
    return filesOf(sources.configMaps.get(name), { ...configMap, name, kind: "configmap" }, mode);
  }
  if (secret !== undefined) {
    const { name = "" } = secret;
    return filesOf(sources.secrets.get(name), { ...secret, name, kind: "secret" }, mode);
  }
  if (serviceAccountToken !== undefined) {
    const token = tokens.get(serviceAccountToken.path);
    if (token === undefined) return { problem: "this node issues no service account tokens" };
    return [{ path: serviceAccountToken.path, bytes: encoder.encode(token), mode }];
  }
  const files: VolumeFile[] = [];
  let bytes = 0;
  for (const item of downwardAPI?.items ?? []) {
    // The caller refuses these files.
    if (bytes > maxBytes) break;
    const text =
      item.resourceFieldRef === undefined
        ? fieldText(item.fieldRef ?? { fieldPath: "" }, facts)
        : resourceText(item.resourceFieldRef, facts, "");
    if (isUnresolved(text)) return text;
    bytes += text.length;
    files.push({ path: item.path, bytes: encoder.encode(text), mode: item.mode ?? mode });
  }
  return files;
}

/** Normalizes a file volume to a projection. Returns undefined for directory volumes. */
function projectionsOf(
  volume: Volume,
): { readonly sources: readonly VolumeProjection[]; readonly mode: number } | undefined {
  const { configMap, secret, downwardAPI, projected } = volume;
  if (configMap !== undefined) return { sources: [{ configMap }], mode: configMap.defaultMode ?? defaultFileMode };
  if (secret !== undefined) {
    const { secretName, defaultMode = defaultFileMode, ...rest } = secret;
    return {
      sources: [{ secret: { ...rest, ...(secretName === undefined ? {} : { name: secretName }) } }],
      mode: defaultMode,
    };
  }
  if (downwardAPI !== undefined)
    return { sources: [{ downwardAPI }], mode: downwardAPI.defaultMode ?? defaultFileMode };
  if (projected !== undefined)
    return { sources: projected.sources ?? [], mode: projected.defaultMode ?? defaultFileMode };
  return undefined;
}

function fitsLimits(facts: PodFacts, sources: PodSources): boolean {
  if (fitting.get(sources) === facts.pod.spec) return true;
  let count = 0;
  let bytes = 0;
  for (const projection of (facts.pod.spec.volumes ?? []).flatMap((volume) => projectionsOf(volume)?.sources ?? [])) {
    const found = projectionFiles(projection, 0, facts, sources, new Map());
    for (const file of isUnresolved(found) ? [] : found) [count, bytes] = [count + 1, bytes + file.bytes.length];
    if (count > maxFiles || bytes > maxBytes) return false;
  }
  fitting.set(sources, facts.pod.spec);
  return true;
}

/**
 * The files of a ConfigMap, Secret, downward or projected volume; undefined for any other one.
 *
 * `tokens`: tokens of the service account by their path in the volume, issued beforehand.
 */
export function volumeFiles(
  volume: Volume,
  facts: PodFacts,
  sources: PodSources,
  tokens: ReadonlyMap<string, string> = new Map(),
): readonly VolumeFile[] | Unresolved | undefined {
  const projections = projectionsOf(volume);
  if (projections === undefined) return undefined;
  if (!fitsLimits(facts, sources))
    return { problem: `the pod's volumes have more than ${maxFiles} files or ${maxBytes} bytes` };
  const files = new Map<string, VolumeFile>();
  for (const projection of projections.sources) {
    const found = projectionFiles(projection, projections.mode, facts, sources, tokens);
    if (isUnresolved(found)) return found;
    // The daemon writes these files as root, and not every face validates keys and modes.
    for (const file of found) {
      if (!isInside(file.path)) return { problem: `the path ${JSON.stringify(file.path)} is not inside the volume` };
      files.set(file.path, { ...file, mode: file.mode & 0o777 });
    }
  }
  return [...files.values()];
}

/** Names of the ConfigMaps and Secrets that a pod refers to, in its environment and its volumes. */
export function referencedSources({ spec }: { readonly spec: PodFacts["pod"]["spec"] }): {
  readonly configMaps: ReadonlySet<string>;
  readonly secrets: ReadonlySet<string>;
} {
  const containers = containersOf({ spec });
  const variables = containers.flatMap(({ env = [] }) => env.map(({ valueFrom }) => valueFrom));
  const bulk = containers.flatMap(({ envFrom = [] }) => envFrom);
  const projections = (spec.volumes ?? []).flatMap((volume) => projectionsOf(volume)?.sources ?? []);
  const named = (names: readonly (string | undefined)[]): ReadonlySet<string> =>
    new Set(names.filter((name) => name !== undefined));
  return {
    configMaps: named([
      ...variables.map((from) => from?.configMapKeyRef?.name),
      ...bulk.map(({ configMapRef }) => configMapRef?.name),
      ...projections.map(({ configMap }) => configMap?.name),
    ]),
    secrets: named([
      ...variables.map((from) => from?.secretKeyRef?.name),
      ...bulk.map(({ secretRef }) => secretRef?.name),
      ...(spec.imagePullSecrets ?? []).map(({ name }) => name),
      ...projections.map(({ secret }) => secret?.name),
    ]),
  };
}
