import { chmod, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  type HeldPod,
  isFabricError,
  PodRuntimeError,
  type RunPod,
  type RunSpec,
  type RunStartOptions,
  type RunStatus,
} from "@revoada/fabric";
import { ignore, KeyedMutex } from "@revoada/utils";
import { Container, type ContainerContext } from "./container.ts";
import { containerConfig } from "./core/container-config.ts";
import { type ContainerItem, type Message, type SandboxItem, sandboxReady } from "./core/messages.ts";
import { hostsFile, ownerLabel, type PodDns, sandboxConfig } from "./core/sandbox-config.ts";
import { ignoreNotFound } from "./cri/client.ts";
import { HeldStreams, releaseHeldStreams } from "./docker/held-streams.ts";
import { setMountOwners } from "./docker/mount-options.ts";
import { DockerSetup, notesOf } from "./docker/setup.ts";
import { amendStoredSpec } from "./docker/stored-spec.ts";
import { ImageVolumes, type PulledMount } from "./image-volumes.ts";
import type { Images } from "./images.ts";
import { followNameServers } from "./name-servers.ts";
import { lendTar } from "./node-tar.ts";
import { PodLogs, type PodLogsContext, unpublishLogs } from "./pod-logs.ts";
import { stageMounts, unstageMounts } from "./staged-mounts.ts";
import { runsInUserNamespace } from "./user-namespace.ts";
import { killContainer, readIfPresent } from "./watchdog/cgroup.ts";
import { emptyWritableLayer } from "./writable-layer.ts";

export interface SandboxContext extends ContainerContext, PodLogsContext {
  readonly images: Images;
  readonly owner: string;
  readonly directory: string;
  readonly hostAddress: string;
  readonly cgroupParent: string;
  readonly isContainerd: boolean;
  readonly hasUnifiedMemory: boolean;
  readonly dns: () => PodDns;
}

/** Ids and names become paths. */
function assertName(name: string): void {
  if (!/^\w[\w.-]*$/.test(name)) throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `invalid name "${name}"`);
}

/** Sets the mode regardless of the umask: the container may run as any user. */
async function writeShared(path: string, text: string, mode: number): Promise<void> {
  await writeFile(path, text);
  await chmod(path, mode);
}

/** A container that never ran has no status for its `notes`. */
function startError(error: unknown, notes: readonly string[]): unknown {
  if (!isFabricError(error, "CRI_FAILED", "CRI_NOT_FOUND")) return error;
  const isMissing = /executable file .*not found|exec: .*no such file/.test(error.message);
  return new PodRuntimeError(
    isMissing ? "RUNTIME_COMMAND_NOT_FOUND" : "RUNTIME_START_FAILED",
    [error.message, ...notes].join("; "),
  );
}

/** A pod's sandbox and the newest run of each of its containers. */
export class Sandbox {
  pod: RunPod;
  readonly containers: Map<string, Container> = new Map();
  /** Of the containers with `awaitsAttach`, by name. */
  readonly heldStreams: Map<string, Pick<HeldStreams, "attach">> = new Map();
  /** The runtime's id; empty until the sandbox exists. */
  id = "";
  address = "";
  /** Its address and host ports are free. */
  isStopped = false;
  readonly #context: SandboxContext;
  readonly #directory: string;
  /** Outside the pod's directory, which is deleted recursively. */
  readonly #stage: string;
  readonly #logs: PodLogs;
  readonly #imageVolumes: ImageVolumes;
  readonly #docker: DockerSetup;
  #attempt = -1;
  /** A start failed midway, so the runtime may have a container that is not tracked here. */
  #isUncertain = false;
  readonly #mutex = new KeyedMutex();

  constructor(context: SandboxContext, pod: RunPod) {
    assertName(pod.id);
    this.pod = pod;
    this.#context = context;
    this.#directory = join(context.directory, "pods", pod.id);
    this.#stage = join(context.directory, "mounts", pod.id);
    this.#logs = new PodLogs(context, pod, this.#directory);
    const place = { key: `${context.owner}-${pod.id}`, directory: this.#directory, stage: this.#stage };
    this.#imageVolumes = new ImageVolumes(context.client, context.images, place);
    this.#docker = new DockerSetup({ ...context, imageVolumes: this.#imageVolumes, directory: this.#directory });
  }

  held(): HeldPod {
    const ports = this.pod.ports.map((port) => ({ ...port, port: port.containerPort }));
    const network = { address: this.address, hostAddress: this.#context.hostAddress, ports, attempt: this.#attempt };
    return { pod: this.pod, network, runs: [...this.containers.values()].map(({ status }) => status) };
  }

  /** Takes over what a previous process created. */
  async recover({ id, metadata }: SandboxItem, containers: readonly ContainerItem[]): Promise<void> {
    await this.#adopt(id, metadata.attempt);
    await this.#recoverContainers(containers);
  }

  /** Creates the sandbox unless a ready one exists. One that died, as after a reboot, is replaced, with the settings of `wanted`. */
  prepare(wanted: RunPod = this.pod): Promise<void> {
    return this.#mutex.run(this.pod.id, async () => {
      const existing = await this.#list();
      const ready = existing.find(({ state }) => state === sandboxReady);
      if (ready?.id === this.id) return;
      if (ready !== undefined) return this.#adopt(ready.id, ready.metadata.attempt);
      // The recovered ones may be an earlier release's.
      this.pod = { ...this.pod, ...(wanted.sandbox && { sandbox: wanted.sandbox }) };
      const attempt = this.#attempt + 1;
      const config = this.#config(attempt);
      await this.#removeSandboxes(existing);
      this.#logs.prepare();
      const { id } = await this.#context.client.call("RunPodSandbox", { config, handler: this.pod.handler });
      await this.#adopt(id, attempt);
    });
  }

  async start(spec: RunSpec, options: RunStartOptions): Promise<RunStatus> {
    const { client, images, watchdog, isContainerd, hasUnifiedMemory } = this.#context;
    assertName(spec.name);
    const known = this.#existingRun(spec);
    if (known !== undefined) return known;
    if (spec.exclusive) watchdog.assertSession();
    const session = watchdog.session;
    const wanted = { ...spec.container, image: spec.image ?? "", namespace: this.pod.namespace };
    const image = await images.ensure(wanted, options);
    options.onImage?.(image.imageId);
    // It is started all the same: an image can state a wrong architecture.
    const fault = await images.whyForeign(image, wanted);
    if (fault !== undefined) options.onEvent?.("WrongArchitecture", fault);
    const pulled = await this.#pullVolumes(spec, options);
    const files = {
      hosts: join(this.#directory, "hosts"),
      terminationMessage: this.#messagePath(spec.name),
      seccompProfiles: "/var/lib/kubelet/seccomp",
    };
    return this.#mutex.run(this.pod.id, async () => {
      options.signal?.throwIfAborted();
      if (this.#isUncertain) await this.#recoverContainers((await client.call("ListContainers")).items);
      const recovered = this.#existingRun(spec);
      if (recovered !== undefined) return recovered;
      const setting = {
        hasUnifiedMemory,
        imageId: image.imageId,
        targetId: this.#targetId(spec),
        imageMounts: isContainerd ? [] : pulled,
      };
      let notes: readonly string[] = [];
      try {
        const resolved = await this.#docker.apply(spec, image, options.signal);
        notes = notesOf(resolved);
        const views = await this.#imageVolumes.stage(isContainerd ? pulled : []);
        const tools = await lendTar(spec, join(this.#directory, `${spec.name}.tar`));
        const mounts = await stageMounts(this.#stage, [...resolved.mounts, ...views, ...tools], options.signal);
        await setMountOwners(resolved, mounts);
        const id = await this.#create(spec, containerConfig(this.pod, { ...resolved, mounts }, image, files, setting));
        if (isContainerd) await amendStoredSpec(client, id, resolved);
        options.onEvent?.("Created", `Created container: ${spec.name}`);
        if (spec.exclusive) await watchdog.guard(id, session, this.pod.id);
        await this.#startContainer(id, spec);
        await this.#track(id);
        return this.#existingRun(spec) as RunStatus;
      } catch (error) {
        this.#isUncertain = true;
        throw startError(error, notes);
      } finally {
        await unstageMounts(this.#stage);
        await this.#imageVolumes.unstage();
      }
    });
  }

  /** Kills the containers and frees the address. Does nothing if the sandbox `id` was replaced meanwhile. */
  stop(id: string = this.id): Promise<void> {
    return this.#mutex.run(this.pod.id, async () => {
      if (this.isStopped || id === "" || id !== this.id) return;
      for (const container of this.running()) container.expectKill();
      await this.#context.client.call("StopPodSandbox", { id }).catch(ignoreNotFound);
      this.isStopped = true;
    });
  }

  remove(): Promise<void> {
    for (const container of this.running()) killContainer(container.id);
    return this.#mutex.run(this.pod.id, async () => {
      await this.#removeSandboxes(await this.#list()).catch(async (error: unknown) => {
        if (!isFabricError(error, "CRI_FAILED")) throw error;
        await this.#emptyLayers().catch(ignore("the second removal reports the failure"));
        await this.#removeSandboxes(await this.#list());
      });
      await unstageMounts(this.#stage);
      await this.#imageVolumes.remove();
      await unpublishLogs(this.#directory, this.#context.logger);
      await rm(this.#directory, { recursive: true, force: true });
    });
  }

  running(): readonly Container[] {
    return [...this.containers.values()].filter((container) => !container.isOver());
  }

  async #pullVolumes(
    { imageMounts = [], container }: RunSpec,
    options: RunStartOptions,
  ): Promise<readonly PulledMount[]> {
    const mounts: PulledMount[] = [];
    for (const mount of imageMounts) {
      assertName(mount.volume);
      const pulled = await this.#context.images.ensure(
        { ...mount, credentials: container?.credentials ?? [], namespace: this.pod.namespace },
        options,
      );
      mounts.push({ ...mount, pulled });
    }
    return mounts;
  }

  #targetId({ target }: RunSpec): string | undefined {
    if (target === undefined) return undefined;
    const container = this.containers.get(target);
    if (container?.isOver() === false) return container.id;
    throw new PodRuntimeError("RUNTIME_NOT_RUNNING", `the target container ${target} is not running`);
  }

  #existingRun({ name, run }: RunSpec): RunStatus | undefined {
    const status = this.containers.get(name)?.status;
    if (status?.run === run) return status;
    if (status?.state === "running")
      throw new PodRuntimeError("RUNTIME_ALREADY_RUNNING", `run ${status.run} of container ${name} is still running`);
    return undefined;
  }

  async #create({ name, run }: RunSpec, config: Message): Promise<string> {
    // The files of the previous run stay for `logs --previous`.
    await this.#logs.prune(name, run - 1);
    await writeShared(this.#messagePath(name), "", 0o666);
    const request = { sandboxId: this.id, config, sandboxConfig: this.#config(this.#attempt) };
    return (await this.#context.client.call("CreateContainer", request)).id;
  }

  async #startContainer(id: string, { name, stdin, container }: RunSpec): Promise<void> {
    const start = (): Promise<unknown> => this.#context.client.call("StartContainer", { id });
    if (container?.docker?.awaitsAttach !== true) {
      await start();
      return;
    }
    const streams = { stdin, tty: container.tty === true };
    this.heldStreams.set(name, await HeldStreams.around(this.#context, id, streams, start));
  }

  /** Makes a container the newest run of its name and deletes the run before it. One that never started is deleted instead. */
  async #track(id: string): Promise<void> {
    const { client } = this.#context;
    const response = await client.call("ContainerStatus", { id, verbose: true });
    if (response.status.startedAt <= 0) {
      await client.call("RemoveContainer", { id });
      return;
    }
    const { name } = response.status.metadata;
    const previous = this.containers.get(name);
    const files = { logs: this.#logs, message: this.#messagePath(name), pipes: join(this.#directory, ".pipes") };
    const container = new Container(this.#context, this.pod.id, files, response);
    container.linkLog();
    this.containers.set(name, container);
    await container.observe(response);
    // If this fails, the dead container goes with its sandbox.
    if (previous !== undefined)
      await client.call("RemoveContainer", { id: previous.id }).catch(ignore("it goes with its sandbox"));
  }

  async #recoverContainers(all: readonly ContainerItem[]): Promise<void> {
    const own = all.filter(({ sandboxId }) => sandboxId === this.id);
    for (const { id, metadata } of own.toSorted((a, b) => a.metadata.attempt - b.metadata.attempt))
      if (metadata.attempt > (this.containers.get(metadata.name)?.status.run ?? -1)) await this.#track(id);
    for (const { id, status } of this.running().filter((one) => !this.heldStreams.has(one.status.program))) {
      const released = await releaseHeldStreams(this.#context, id);
      if (released !== undefined) this.heldStreams.set(status.program, released);
    }
    this.#isUncertain = false;
  }

  async #adopt(id: string, attempt: number): Promise<void> {
    const { client, hostAddress } = this.#context;
    const { status } = await client.call("PodSandboxStatus", { id });
    this.address = this.pod.hostNetwork ? hostAddress : (status.network?.ip ?? "");
    const path = join(this.#directory, "hosts");
    const hosts = hostsFile(this.pod, this.address, readIfPresent("/etc/hosts"));
    await mkdir(this.#directory, { recursive: true });
    // Running containers may have appended to it. Earlier releases wrote it without the first line, a comment.
    if (!readIfPresent(path).includes(hosts.slice(hosts.indexOf("\n") + 1))) await writeShared(path, hosts, 0o644);
    await followNameServers(this.#context, { id, pod: this.pod, directory: this.#directory }).catch((error: unknown) =>
      this.#context.logger.warn("failed to update the name servers of a pod", { pod: this.pod.name, error }),
    );
    this.id = id;
    this.#attempt = attempt;
    this.isStopped = false;
  }

  async #list(): Promise<readonly SandboxItem[]> {
    const { client, owner } = this.#context;
    const labelSelector = { [ownerLabel]: owner, "io.kubernetes.pod.uid": this.pod.id };
    return (await client.call("ListPodSandbox", { filter: { labelSelector } })).items;
  }

  async #removeSandboxes(sandboxes: readonly SandboxItem[]): Promise<void> {
    for (const { id } of sandboxes) {
      await this.#context.client.call("StopPodSandbox", { id }).catch(ignoreNotFound);
      await this.#context.client.call("RemovePodSandbox", { id }).catch(ignoreNotFound);
    }
    for (const container of this.running()) await container.observe(undefined);
  }

  async #emptyLayers(): Promise<void> {
    const { client, images } = this.#context;
    const directory = await images.directory();
    if (directory === undefined) return;
    await Promise.allSettled([...this.containers.values()].map(({ id }) => emptyWritableLayer(client, id, directory)));
  }

  #config(attempt: number): Message {
    const { owner, cgroupParent, dns } = this.#context;
    const logDirectory = this.#logs.directory;
    const isInUserNamespace = runsInUserNamespace();
    return sandboxConfig(this.pod, { owner, attempt, cgroupParent, logDirectory, dns: dns(), isInUserNamespace });
  }

  #messagePath(container: string): string {
    return join(this.#directory, `${container}.message`);
  }
}
