import { lstat, mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { isFabricError, type MountedVolume, type VolumeRequest } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { issueTokens, readAttachment, readDriverSpec, readSecret } from "./cluster-reads.ts";
import type { CsiContext } from "./context.ts";
import { CsiError } from "./core/errors.ts";
import type { Attachment, DriverSpec } from "./core/objects.ts";
import { ability, capabilityOf, checkLifecycle, needsOwnership, podInfoOf, sourceOf } from "./core/requests.ts";
import { finishResize } from "./expansion.ts";
import { isMounted, pathsOf, removeMountPoint, volumeDataFile } from "./kubelet-directory.ts";
import { call } from "./protocol.ts";
import { type Step, type Target, type VolumeRecord, writeRecord } from "./records.ts";
import type { DriverRegistry } from "./registry.ts";

const republishMs = 60_000;

/** One volume on this node: staged once, and published for each pod. Calls must not overlap, which CSI requires too. */
export class NodeVolume {
  readonly #context: CsiContext;
  readonly #drivers: DriverRegistry;
  #record: VolumeRecord;
  /** By pod, the mounts through which the volume can be expanded. */
  readonly #writers = new Map<string, VolumeRequest>();
  #size: string | undefined;

  constructor(context: CsiContext, drivers: DriverRegistry, record: VolumeRecord) {
    this.#context = context;
    this.#drivers = drivers;
    this.#record = record;
  }

  get targets(): readonly Target[] {
    return this.#record.targets;
  }

  async mount(request: VolumeRequest): Promise<MountedVolume> {
    const { pod, persistent } = request;
    const { driver, handle } = this.#record;
    const spec = await readDriverSpec(this.#context, driver);
    const isNew = this.targets.length === 0;
    // The CSIDriver may have been deleted since the first mount.
    const mustAttach = isNew
      ? persistent !== undefined && spec.attachRequired !== false
      : this.#record.attachment !== undefined;
    const attachment = mustAttach ? await readAttachment(this.#context, driver, handle) : undefined;
    if (!isNew && idOf(attachment) !== this.#record.attachment) {
      // Another node may have written since, so the caches of this mount are wrong.
      if (!pod.isRunning) await this.unmount(pod.uid);
      if (this.targets.length > 0)
        throw new CsiError(
          "CSI_UNAVAILABLE",
          "the volume was detached while it was mounted; waiting for its pods on this node to stop",
        );
    }
    if (mustAttach && attachment === undefined)
      throw new CsiError("CSI_UNAVAILABLE", "waiting for the volume to be attached to this node");
    const known = this.#targetOf(pod.uid);
    // After a reboot, only the record is left.
    const isIntact =
      known?.isDone === true && known.isLeaving !== true && (pod.isRunning || (await isMounted(known.path)));
    if (!isIntact) checkLifecycle(request, driver, spec);
    if (!isIntact || spec.requiresRepublish === true) await this.#publish(request, spec, attachment, isIntact);
    if (persistent !== undefined && !request.readOnly) this.#writers.set(pod.uid, request);
    if (!isIntact) await this.expand();
    const target = this.#targetOf(pod.uid) as Target;
    return {
      path: target.path,
      needsOwnership: target.needsOwnership,
      ...(spec.requiresRepublish === true && { refreshMs: republishMs }),
    };
  }

  async unmount(pod: string): Promise<void> {
    const target = this.#targetOf(pod);
    if (target === undefined) return;
    this.#writers.delete(pod);
    // A full disk must not keep a volume on this node.
    if (target.isLeaving !== true)
      await this.#save(this.#with({ ...target, isLeaving: true })).catch(ignore("the disk may be full"));
    await this.#undo("NodeUnpublishVolume", target);
    const targets = this.targets.filter((other) => other.pod !== pod);
    const { staging } = this.#record;
    if (targets.length === 0 && staging !== undefined) await this.#undo("NodeUnstageVolume", staging);
    await this.#save({ targets, staging: targets.length === 0 ? undefined : staging });
  }

  /** Does the node's part of a resize, if one is due. */
  async expand(): Promise<void> {
    const [request] = this.#writers.values();
    if (request === undefined) return;
    this.#size = await finishResize(this.#context, request, this.#size, async (requiredBytes) => {
      const { socket, abilities } = await this.#drivers.require(this.#record.driver);
      if (!abilities.includes(ability.expand)) return;
      const source = sourceOf(request);
      const message = {
        volumeId: this.#record.handle,
        path: this.#targetOf(request.pod.uid)?.path,
        stagingPath: this.#record.staging?.path,
        capacityRange: { requiredBytes },
        capability: capabilityOf(request, source, abilities),
        secrets: await readSecret(this.#context, source.nodeExpandSecretRef),
      };
      await call(socket, "NodeExpandVolume", message, this.#context.signal);
    });
  }

  async #publish(
    request: VolumeRequest,
    spec: DriverSpec,
    attachment: Attachment | undefined,
    isIntact: boolean,
  ): Promise<void> {
    const context = this.#context;
    const { driver, handle } = this.#record;
    const { socket, abilities } = await this.#drivers.require(driver);
    const source = sourceOf(request);
    const paths = pathsOf(context.root, request, driver, handle);
    const isStaged = request.persistent !== undefined && abilities.includes(ability.stage);
    const staging = this.#record.staging ?? (isStaged ? { path: paths.staging, isDone: false } : undefined);
    const path = this.#targetOf(request.pod.uid)?.path ?? paths.target;
    const target = { pod: request.pod.uid, path, needsOwnership: needsOwnership(request, source, spec, abilities) };
    const [stageSecrets, secrets, tokens] = await Promise.all([
      readSecret(context, staging && !isIntact ? source.nodeStageSecretRef : undefined),
      readSecret(context, source.nodePublishSecretRef),
      issueTokens(request, spec),
    ]);
    const common = {
      volumeId: handle,
      publishContext: attachment?.status?.attachmentMetadata,
      stagingPath: staging?.path,
      capability: capabilityOf(request, source, abilities),
    };
    if (!isIntact) {
      await this.#save({ ...this.#with({ ...target, isDone: false }), staging, attachment: idOf(attachment) });
      if (staging !== undefined)
        await this.#stage(request, socket, staging.path, {
          ...common,
          secrets: stageSecrets,
          volumeContext: source.volumeAttributes,
        });
      await this.#makeParent(request, path);
    }
    const isSecret = spec.serviceAccountTokenInSecrets === true;
    const volumeContext = {
      ...source.volumeAttributes,
      ...(spec.podInfoOnMount === true && podInfoOf(request)),
      ...(!isSecret && tokens),
    };
    const own = { path, readonly: request.readOnly, volumeContext, secrets: { ...secrets, ...(isSecret && tokens) } };
    await call(socket, "NodePublishVolume", { ...common, ...own }, context.signal);
    if (isIntact) return;
    await assertPublished(request, path);
    await this.#save(this.#with({ ...target, isDone: true }));
  }

  async #stage(request: VolumeRequest, socket: string, path: string, message: object): Promise<void> {
    for (const other of this.targets)
      if (other.isDone && other.isLeaving !== true && (await isMounted(other.path))) return;
    await this.#makeParent(request, path);
    if (!(await isMounted(path))) await mkdir(path, { recursive: true, mode: 0o750 });
    await call(socket, "NodeStageVolume", message, this.#context.signal);
    await this.#save({ staging: { path, isDone: true } });
  }

  async #makeParent({ name, persistent }: VolumeRequest, path: string): Promise<void> {
    await mkdir(dirname(path), { recursive: true, mode: 0o750 });
    if (persistent?.isBlock === true) return;
    const data = {
      driverName: this.#record.driver,
      volumeHandle: this.#record.handle,
      specVolID: persistent?.name ?? name,
      nodeName: this.#context.nodeName,
      volumeLifecycleMode: persistent === undefined ? "Ephemeral" : "Persistent",
    };
    await writeFile(join(dirname(path), volumeDataFile), JSON.stringify(data));
  }

  async #undo(method: "NodeUnpublishVolume" | "NodeUnstageVolume", { path, isDone }: Step): Promise<void> {
    const { socket } = await this.#drivers.require(this.#record.driver);
    await call(socket, method, { volumeId: this.#record.handle, path }, this.#context.signal).catch(
      async (error: unknown) => {
        // A driver that refused a volume tends to refuse its removal too.
        const isVoid = isFabricError(error, "CSI_NOT_FOUND") || (!isDone && isFabricError(error, "CSI_FAILED"));
        if (!isVoid || (await isMounted(path))) throw error;
      },
    );
    if (await isMounted(path)) throw new CsiError("CSI_FAILED", `${path} is still mounted after ${method}`);
    await removeMountPoint(path);
  }

  #targetOf(pod: string): Target | undefined {
    return this.targets.find((target) => target.pod === pod);
  }

  #with(target: Target): Pick<VolumeRecord, "targets"> {
    return { targets: [...this.targets.filter(({ pod }) => pod !== target.pod), target] };
  }

  async #save(change: Partial<VolumeRecord>): Promise<void> {
    const next = { ...this.#record, ...change };
    if (JSON.stringify(next) === JSON.stringify(this.#record)) return;
    // The next mounter may have read the records already.
    this.#context.signal.throwIfAborted();
    await writeRecord(this.#context.directory, next);
    this.#record = next;
  }
}

function idOf(attachment: Attachment | undefined): string | undefined {
  return attachment && (attachment.metadata.uid ?? "");
}

/** Without this, a mount that stays inside the driver's container would let the pod write its data to the node's disk. */
async function assertPublished({ persistent }: VolumeRequest, path: string): Promise<void> {
  if (await isMounted(path)) return;
  const stats = await lstat(path).catch(ignore("the error below is thrown"));
  if (stats !== undefined && (persistent === undefined || stats.isSymbolicLink() || stats.isBlockDevice())) return;
  throw new CsiError(
    "CSI_FAILED",
    `the driver reported success, but nothing is mounted at ${path}: its container needs that directory with mountPropagation: Bidirectional`,
  );
}
