/** Copies all data of a project, as of one instant, into a local directory. */
import { join, posix } from "node:path";
import { FabricError, isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import type { PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { recordName } from "../../../names.ts";
import { parseRecord } from "../../../record.ts";
import type { ComposeProject } from "../../../types.ts";
import { note, warn, withProgress } from "../../api/caller.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../../api/project-api.ts";
import { runScript, streamScript } from "../../cluster/pod-script.ts";
import { isStopped, readLiveWorkloads, serviceOf } from "../../cluster/workloads.ts";
import { ClaimPods, pathInPod } from "../../data/claim-pod.ts";
import { findGnuTar } from "../../data/extended-attributes.ts";
import { ephemeralVolumesOf } from "../../data/image-volumes.ts";
import { type ExportedVolume, type ExportManifest, versioned } from "../../data/import/export-manifest.ts";
import { pullsOf } from "../../data/record-annotations.ts";
import { configOf } from "../../local/config.ts";
import { presentRecord } from "../../network/access-objects.ts";
import { type Contents, contentsOf, type StoredVolume } from "./contents.ts";
import { ExportDirectory } from "./directory.ts";
import { ExportPause } from "./pause.ts";
import { restoreScriptName } from "./restore-script.ts";

/** What to export. */
export interface ExportOptions {
  /** It must be new or empty. */
  readonly directory: string;
  /** The project whose files gave the name. Its images serve for the copy if the cluster knows none. */
  readonly local?: ComposeProject | undefined;
}

/** A complete export. */
export interface ExportResult {
  /** Its absolute path. */
  readonly directory: string;
  /** The script that gives the data to Docker. */
  readonly script: string;
  readonly manifest: ExportManifest;
  /** Whether it has tar archives, because files would have lost their owners. */
  readonly hasArchives: boolean;
  /** Whether services were stopped for it, and started again. */
  readonly hasRestarted: boolean;
  /** The services that were stopped before, as by an export that was killed, and stay so. */
  readonly stopped: readonly string[];
  /** Why a restarted service has not come back. */
  readonly failure?: FabricError | undefined;
}

const failureOf = (subject: string) => (why: string) =>
  new FabricError("COMPOSE_EXPORT_FAILED", `cannot export ${subject}: ${why.trim()}`);

type PodOf = (volume: StoredVolume) => Promise<Pod>;

/** The nodes make a directory for each `VOLUME` that they find. */
async function listVolumes(api: ProjectApi, { volumes, ofImages }: Contents, podOf: PodOf): Promise<StoredVolume[]> {
  const all = [...volumes];
  for (const home of ofImages) {
    const words = [pathInPod(home.claim, home.subPath)];
    const call = {
      pod: await podOf(home),
      script: '[ ! -d "$1" ] || ls -A "$1"',
      words,
      failure: failureOf(home.volume),
    };
    for (const name of (await runScript(api, call)).split("\n").filter(Boolean)) {
      const volume = `${home.volume}/${decodeURIComponent(name)}`;
      const subPath = posix.join(home.subPath, name);
      if (!all.some((one) => one.volume === volume || (one.claim === home.claim && one.subPath === subPath)))
        all.push({ ...home, volume, subPath });
    }
  }
  return all;
}

async function copyVolumes(
  api: ProjectApi,
  contents: Contents,
  podOf: PodOf,
  directory: ExportDirectory,
): Promise<readonly ExportedVolume[]> {
  const exported: ExportedVolume[] = [];
  for (const stored of await listVolumes(api, contents, podOf)) {
    const { volume, claim, subPath } = stored;
    const path = pathInPod(claim, subPath);
    const entry = posix.basename(path);
    const call = { pod: await podOf(stored), words: [posix.dirname(path), entry], failure: failureOf(volume) };
    // No service has mounted it yet.
    if ((await runScript(api, { ...call, script: '[ ! -e "$1/$2" ] || echo yes' })) === "") continue;
    note(api.caller, `${volume}: exporting`);
    const tar = await findGnuTar(api, call);
    // An export is also the way out of a cluster that cannot be upgraded.
    if (tar === undefined)
      warn(api.caller, `${volume}: any extended attributes and ACLs are left out, until its node has this release`);
    const archive = streamScript(api, { ...call, script: `${tar?.packing ?? ""}tar -cf - -C "$1" "./$2"` });
    exported.push(await directory.add(volume, entry, withProgress(api.caller, volume, 0, archive), call.failure));
  }
  return exported;
}

/** A claim that has never had a pod holds nothing. */
async function inBoundClaims(api: ProjectApi, { volumes, ofImages, leftOut }: Contents): Promise<Contents> {
  const claims = await api.list<PersistentVolumeClaim>("PersistentVolumeClaim");
  const isBound = ({ claim }: StoredVolume): boolean =>
    claims.some(({ metadata, spec }) => metadata.name === claim && Boolean(spec?.volumeName));
  const lacking = volumes.filter((one) => !isBound(one));
  return {
    volumes: volumes.filter(isBound),
    ofImages: ofImages.filter(isBound),
    leftOut: [...leftOut, ...lacking.map(({ volume, claim }) => ({ volume, why: `its claim ${claim} has no volume` }))],
  };
}

/** The volumes of images that last only as long as their pods. */
async function ephemeralVolumesIn(api: ProjectApi): Promise<Contents["leftOut"]> {
  const names = (await readLiveWorkloads(api)).flatMap(({ workload, pods }) =>
    pods.flatMap((pod) => ephemeralVolumesOf(pod) ?? []).map((path) => serviceOf(workload) + path),
  );
  return [...new Set(names)].map((volume) => ({ volume, why: "it is in no claim. Copy it with: revoada compose cp" }));
}

async function podsFor(api: ProjectApi, record: KubernetesObject, local?: ComposeProject): Promise<ClaimPods> {
  const workloads = (await readLiveWorkloads(api)).map(({ workload }) => workload);
  const { images, secrets } = pullsOf(workloads, record);
  // The record of an earlier release has no images.
  const ofFiles = Object.values((local && configOf(local).services) ?? {}).flatMap(({ image }) => image ?? []);
  return new ClaimPods(api, "export", workloads, { images: images.length > 0 ? images : ofFiles, secrets });
}

/** Resolves with the time at which nothing ran any more, and the volumes. */
async function copyPaused(
  api: ProjectApi,
  contents: Contents,
  pods: ClaimPods,
  pause: ExportPause,
  directory: ExportDirectory,
): Promise<Pick<ExportManifest, "time" | "volumes">> {
  await using started = pods;
  const podOf: PodOf = ({ claim }) => started.on(claim, failureOf(`the claim ${claim}`));
  await pause.check();
  // The pods come first, so that the app is stopped only for the copy.
  for (const volume of [...contents.volumes, ...contents.ofImages]) await podOf(volume);
  try {
    await pause.begin();
    const time = new Date().toISOString();
    const volumes = await copyVolumes(api, contents, podOf, directory);
    if (!(await pause.hasHeld()))
      throw failureOf(api.namespace)("a service was started meanwhile. Repeat this command");
    return { time, volumes };
  } finally {
    await pause.end();
  }
}

/**
 * Stops the services that run on the data, copies it, and starts them again, also after a failure. Rejects with
 * `COMPOSE_REFUSED` or `COMPOSE_EXPORT_FAILED`, and then leaves no files.
 */
export async function exportProject(target: ProjectTarget, options: ExportOptions): Promise<ExportResult> {
  const api = apiOf(target);
  const { local } = options;
  const record = await api.get("ConfigMap", recordName);
  if (record === undefined)
    throw new FabricError("FACE_RESOURCE_NOT_FOUND", `there is no project ${api.namespace} at ${api.client.origin}`);
  const contents = await inBoundClaims(api, contentsOf(parseRecord(record)));
  const claims = [...contents.volumes, ...contents.ofImages].map(({ claim }) => claim);
  const leftOut = [...contents.leftOut, ...(await ephemeralVolumesIn(api))];
  const access = await presentRecord(api);
  const pause = new ExportPause(api, claims);
  const workloads = (await readLiveWorkloads(api)).map(({ workload }) => workload);
  await using directory = new ExportDirectory(api.caller, options.directory);
  await directory.prepare();
  let manifest: ExportManifest;
  try {
    const copied = await copyPaused(api, contents, await podsFor(api, record, local), pause, directory);
    manifest = versioned({ project: target.name, ...copied, leftOut, ...(access && { access }) });
    await directory.complete(manifest);
  } catch (error) {
    api.caller.signal.throwIfAborted();
    throw isFabricError(error) ? error : failureOf(`to ${directory.path}`)(messageOf(error));
  }
  const failure = await pause.awaitServices().then(
    () => undefined,
    (error: unknown) => {
      // After an interrupt, the export is complete all the same.
      if (api.caller.signal.aborted) return undefined;
      if (isFabricError(error)) return error;
      throw error;
    },
  );
  return {
    directory: directory.path,
    script: join(directory.path, restoreScriptName),
    manifest,
    hasArchives: !directory.isUnpacked,
    hasRestarted: pause.hasStopped,
    stopped: workloads.filter(isStopped).map(serviceOf),
    failure,
  };
}
