import { createReadStream, existsSync } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { extname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import type { FacePlugin, Logger } from "@revoada/fabric";
import { parseObjectValue } from "@revoada/fabric/internal";
import { defaultFormats } from "@revoada/format";
import { isEmptyBody, maxDocumentBytes } from "@revoada/format/internal";
import { ignore } from "@revoada/utils";
import { decodeLossyText } from "@revoada/utils/text";
import { staticPodProblem } from "@revoada/workload/internal/agent";
import { objectOf, type Pod } from "@revoada/workload/objects";

const manifestPattern = /\.(?:ya?ml|json)$/i;
/** Editors keep swap and lock files under hidden names. */
const hiddenPattern = /(?:^|\/)\./;

/** Returns a reader of the pod manifests and the faces' boot files in `directory`. A file that becomes invalid keeps its previous pods. */
export function staticManifests(
  directory: string,
  faces: readonly FacePlugin[] = [],
): (logger: Logger) => Promise<readonly Pod[]> {
  let version = "";
  let bySource = new Map<string, readonly Pod[]>();
  let pods: readonly Pod[] = [];
  return async (logger) => {
    const paths = await listFiles(directory);
    const current = await versionOf(directory, paths);
    if (current === version) return pods;
    const previous = bySource;
    const add = async (source: string, reading: Promise<readonly Pod[]>): Promise<void> => {
      const read = await reading.catch((error: unknown) => {
        logger.error("ignoring an invalid static manifest", { source, error });
        return previous.get(source) ?? [];
      });
      bySource.set(source, read);
    };
    bySource = new Map();
    for (const path of paths)
      if (manifestPattern.test(path) && !faces.some(({ boot }) => boot?.pattern.test(path)))
        await add(path, readManifest(join(directory, path)));
    for (const { name, boot } of faces) {
      const files = paths.filter((path) => boot?.pattern.test(path));
      if (boot !== undefined && files.length > 0)
        await add(`${name} files`, readBootFiles(boot, directory, files, logger));
    }
    version = current;
    pods = withoutDuplicates(bySource, logger);
    return pods;
  };
}

async function listFiles(directory: string): Promise<readonly string[]> {
  if (!existsSync(directory)) return [];
  return (await readdir(directory, { recursive: true })).filter((path) => !hiddenPattern.test(path)).toSorted();
}

/** A string that changes whenever one of the files does. */
async function versionOf(directory: string, paths: readonly string[]): Promise<string> {
  const versions = paths.map(async (path) => {
    const stats = await stat(join(directory, path)).catch(ignore("reading the file reports the error"));
    return `${path} ${stats?.size} ${stats?.ctimeMs}`;
  });
  return (await Promise.all(versions)).join("\n");
}

async function readDocument(path: string): Promise<Uint8Array> {
  // `end` is inclusive, so one byte too many shows.
  const bytes = await buffer(createReadStream(path, { end: maxDocumentBytes }));
  if (bytes.length > maxDocumentBytes) throw new Error(`${path} has more than ${maxDocumentBytes} bytes`);
  return bytes;
}

async function readManifest(path: string): Promise<readonly Pod[]> {
  const format = defaultFormats().get(extname(path).toLowerCase() === ".json" ? "json" : "yaml");
  try {
    return format.decode(await readDocument(path), path).map(({ ref, value }) => {
      const pod = objectOf<Pod>({ ref, value: parseObjectValue(value) });
      const problem = staticPodProblem(pod);
      if (problem !== undefined) throw new Error(`${ref.name}: ${problem}`);
      return pod;
    });
  } catch (error) {
    if (isEmptyBody(error)) return [];
    throw error;
  }
}

async function readBootFiles(
  boot: NonNullable<FacePlugin["boot"]>,
  directory: string,
  paths: readonly string[],
  logger: Logger,
): Promise<readonly Pod[]> {
  const module = await boot.load();
  const files = paths.map(async (path) => {
    const bytes = await readDocument(join(directory, path));
    // As systemd does, this tolerates any bytes in comments.
    return { path, text: decodeLossyText(bytes) };
  });
  const { pods, warnings } = module.podsOfFiles(await Promise.all(files));
  for (const warning of warnings) logger.warn("problem in a boot file", { warning });
  return pods as readonly Pod[];
}

function withoutDuplicates(bySource: ReadonlyMap<string, readonly Pod[]>, logger: Logger): readonly Pod[] {
  const byName = new Map<string, Pod>();
  for (const [source, pods] of bySource) {
    for (const pod of pods) {
      const name = `${pod.metadata.namespace ?? "default"}/${pod.metadata.name}`;
      if (byName.has(name)) logger.error("ignoring a duplicate static pod", { source, pod: name });
      else byName.set(name, pod);
    }
  }
  return [...byName.values()];
}
