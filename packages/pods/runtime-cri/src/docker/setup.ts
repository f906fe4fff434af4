import { existsSync } from "node:fs";
import { mkdir, realpath, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { PodRuntimeError, type RunDockerOptions, type RunMount, type RunSpec, type RunStatus } from "@revoada/fabric";
import { findingsAnnotation } from "../core/container-config.ts";
import { parseImageConfig } from "../core/image-config.ts";
import type { Image } from "../core/messages.ts";
import type { CriClient } from "../cri/client.ts";
import type { ImageVolumes } from "../image-volumes.ts";
import { runHelper } from "../run-helper.ts";
import { addHostGateway } from "./host-gateway.ts";
import { resolveUser } from "./image-user.ts";
import { withMountOptions } from "./mount-options.ts";

const fillTimeoutMs = 3_600_000;
/** The least that a pod without a guarantee can have in Kubernetes. */
const leastOomScore = 3;

/** The volumes to fill from the image that is mounted at `root`. The anonymous ones may not exist yet. */
export interface FillTask {
  readonly root: string;
  readonly named: readonly RunMount[];
  readonly anonymous: readonly RunMount[];
}

interface SetupContext {
  readonly client: CriClient;
  readonly isContainerd: boolean;
  readonly hasUnifiedMemory: boolean;
  readonly hostAddress: string;
  readonly imageVolumes: ImageVolumes;
  /** Deleted with the pod. */
  readonly directory: string;
}

/** What {@link DockerSetup.apply} has found worth saying. */
export function notesOf({ container }: RunSpec): readonly string[] {
  return (JSON.parse(container?.annotations?.[findingsAnnotation] ?? "{}") as Partial<RunStatus>).notes ?? [];
}

function discounted({ limits }: RunSpec, { oomScoreDiscount }: RunDockerOptions): RunSpec["limits"] {
  const { oomScoreAdjust = 1000 } = limits;
  if (oomScoreDiscount === undefined || oomScoreAdjust < leastOomScore) return limits;
  return { ...limits, oomScoreAdjust: Math.max(leastOomScore, oomScoreAdjust - oomScoreDiscount) };
}

/** Turns the `RunDockerOptions` of a pod's containers into what CRI can express. */
export class DockerSetup {
  readonly #context: SetupContext;

  constructor(context: SetupContext) {
    this.#context = context;
  }

  /** Fills the volumes, and resolves with the spec to run. The image may stay mounted until `ImageVolumes.unstage`. */
  async apply(spec: RunSpec, image: Image, signal: AbortSignal | undefined): Promise<RunSpec> {
    const { client, isContainerd, imageVolumes, directory } = this.#context;
    const options = spec.container?.docker;
    if (spec.limits.processes !== undefined && !isContainerd && !this.#context.hasUnifiedMemory)
      throw new PodRuntimeError("RUNTIME_UNSUPPORTED", "a limit of processes needs containerd or cgroup v2");
    if (options === undefined) return spec;
    if (!isContainerd) throw new PodRuntimeError("RUNTIME_UNSUPPORTED", "Docker's options need containerd");
    if (options.hostGateway)
      await addHostGateway(join(directory, "hosts"), this.#context.hostAddress, options.hostGateway);
    const { volumes, healthCheck } = parseImageConfig(await client.readBlob(image.id));
    const anonymous = await this.#anonymousMounts(spec, volumes, options);
    const named = spec.mounts.filter(({ path }) => options.fill?.some((one) => resolve("/", one) === path));

    // As under Docker, a restart does not fill a volume that the program has emptied.
    const mark = join(directory, `${spec.name}.${image.id}.filled`);
    if (named.length + anonymous.length > 0 && !existsSync(mark)) {
      const task: FillTask = { root: await imageVolumes.stageRoot(image), named, anonymous };
      await runHelper("docker/fill-main.ts", [JSON.stringify(task)], { timeoutMs: fillTimeoutMs, signal });
      await writeFile(mark, "");
    }
    const user = options.user && (await resolveUser(await imageVolumes.stageRoot(image), options.user));
    const fleeting = options.anonymousVolumes === undefined ? anonymous : [];
    const findings: Pick<RunStatus, "notes" | "healthCheck"> = {
      notes: fleeting.map(
        ({ path }) => `the image keeps data in ${path}, which is lost with this pod: mount a volume there`,
      ),
      ...(healthCheck && { healthCheck }),
    };
    const annotations = { ...spec.container?.annotations, [findingsAnnotation]: JSON.stringify(findings) };
    return withMountOptions({
      ...spec,
      limits: discounted(spec, options),
      ...(user && { user: { ...spec.user, ...user } }),
      mounts: [...spec.mounts, ...anonymous],
      container: { ...spec.container, annotations },
    });
  }

  /** containerd would give each run an empty directory for these, even below another mount. */
  async #anonymousMounts(
    { name, mounts, imageMounts = [] }: RunSpec,
    volumes: readonly string[],
    { anonymousVolumes }: RunDockerOptions,
  ): Promise<readonly RunMount[]> {
    const taken = new Set(["/", ...[...mounts, ...imageMounts].map(({ path }) => resolve("/", path))]);
    const paths = [...new Set(volumes.map((path) => resolve("/", path)))].filter((path) => !taken.has(path));
    if (paths.length === 0) return [];
    const home = anonymousVolumes ?? { source: await this.#homeInPod(name) };
    return paths.map((path) => ({
      within: home.source,
      ...home,
      source: join(home.source, encodeURIComponent(path.slice(1))),
      path,
      readOnly: false,
      isOfHost: false,
    }));
  }

  async #homeInPod(container: string): Promise<string> {
    const path = join(this.#context.directory, `${container}.volumes`);
    await mkdir(path, { recursive: true, mode: 0o700 });
    return realpath(path);
  }
}
