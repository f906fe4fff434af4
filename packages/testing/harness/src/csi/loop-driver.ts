import { existsSync, mkdirSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { ability } from "@revoada/csi/internal/testing";
import { KeyedMutex } from "@revoada/utils";
import { runTool } from "@revoada/utils/runtime";
import { whyMissing } from "../host-programs.ts";
import { type DriverCall, DriverRefusal, serveDriver } from "./driver-server.ts";
import { type LoopDevice, openLoopDevice, revoke } from "./loop-device.ts";

export const loopDriverName = "loop.revoada.dev";
const failedPrecondition = 9;

/** Why a {@link LoopDriver} cannot run on this host; undefined if it can. */
export function whyNoLoopDriver(): string | undefined {
  if (process.getuid?.() !== 0 || !existsSync("/dev/loop-control")) return "needs root and loop devices";
  return whyMissing("losetup", "mkfs.ext4", "mkfs.xfs", "perl");
}

/** A node that the driver serves. */
export interface LoopNode {
  readonly name: string;
  /** Its kubelet directory, which this process must see at the same path. */
  readonly root: string;
  /** Runs a command in the node's mount namespace. */
  readonly run: (...command: readonly string[]) => Promise<unknown>;
  readonly maxVolumes?: number;
}

interface Staged {
  readonly device: LoopDevice;
  readonly attachment: string;
  readonly isBlock: boolean;
  readonly targets: Set<string>;
}

interface Volume {
  attachment?: { readonly node: string; readonly id: string } | undefined;
  /** By node. Each has a device of its own, and so its own page cache. */
  readonly staged: Map<string, Staged>;
}

/** A storage system with single-writer volumes in image files, and its CSI driver for all nodes. It runs in the test's process, so it outlives them. */
export class LoopDriver implements AsyncDisposable {
  /** Such as `a NodeStageVolume pvc-1`. */
  readonly calls: string[] = [];
  /** The calls that came in an order that CSI forbids. They were refused. */
  readonly violations: string[] = [];
  /** Runs after a node's call has taken effect. It can delay the answer, or replace it by throwing. */
  beforeAnswer: ((call: DriverCall, node: string) => Promise<void>) | undefined;
  readonly #directory: string;
  readonly #volumes = new Map<string, Volume>();
  readonly #servers: AsyncDisposable[] = [];
  readonly #mutex = new KeyedMutex();
  #attachments = 0;

  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(directory, { recursive: true });
  }

  /** The file of a volume, whose id is the name of its PersistentVolume. */
  imageOf(id: string): string {
    return join(this.#directory, `${id}.img`);
  }

  /** Registers with a node, until the result or the driver is disposed of. */
  async serve(node: LoopNode): Promise<AsyncDisposable> {
    const server = await serveDriver({
      ...node,
      name: loopDriverName,
      nodeId: node.name,
      abilities: [ability.stage, ability.expand],
      topology: { [`${loopDriverName}/node`]: node.name },
      handle: async (call) => {
        if (!call.method.endsWith("Volume")) return;
        await this.#change(node.name, call.method, call.volumeId, (volume) => this.#handle(node, call, volume));
        await this.beforeAnswer?.(call, node.name);
      },
    });
    this.#servers.push(server);
    return server;
  }

  /** Without `fsType`, the volume is for block mode. */
  async create(id: string, bytes: number, fsType: string | undefined): Promise<void> {
    if (this.#volumes.has(id)) return;
    await this.grow(id, bytes);
    if (fsType !== undefined) await runTool([`mkfs.${fsType}`, "-q", this.imageOf(id)]);
    this.#volumes.set(id, { staged: new Map() });
  }

  async grow(id: string, bytes: number): Promise<void> {
    await runTool(["truncate", `--size=>${bytes}`, this.imageOf(id)]);
  }

  delete(id: string): Promise<void> {
    return this.#change("controller", "DeleteVolume", id, async ({ attachment }) => {
      if (attachment !== undefined) throw new DriverRefusal(failedPrecondition, `it is attached to ${attachment.node}`);
      await rm(this.imageOf(id), { force: true });
    });
  }

  /** Resolves with the publish context. */
  attach(id: string, node: string): Promise<Readonly<Record<string, string>>> {
    return this.#change(node, "ControllerPublishVolume", id, async (volume) => {
      volume.attachment ??= { node, id: String((this.#attachments += 1)) };
      if (volume.attachment.node !== node)
        throw new DriverRefusal(failedPrecondition, `it is attached to ${volume.attachment.node}`);
      return { attachment: volume.attachment.id };
    });
  }

  /** Afterwards nothing of the node reaches the image, not even the dirty pages of a mount that is still there. */
  detach(id: string, node: string): Promise<void> {
    return this.#change(node, "ControllerUnpublishVolume", id, async (volume) => {
      const staged = volume.staged.get(node);
      if (staged !== undefined) await revoke(staged.device);
      if (volume.attachment?.node === node) volume.attachment = undefined;
    });
  }

  /** Drops a node's unwritten file data and forgets its mounts. Call it before its mount namespace ends, which would unmount cleanly. */
  async cutPower(node: string): Promise<void> {
    for (const [id, { staged }] of this.#volumes)
      await this.#mutex.run(id, async () => {
        const device = staged.get(node)?.device;
        if (device === undefined) return;
        await revoke(device);
        await device.close();
        staged.delete(node);
      });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers) await server[Symbol.asyncDispose]();
    await this.#mutex.idle();
    for (const { staged } of this.#volumes.values()) for (const { device } of staged.values()) await device.close();
  }

  #change<Result>(
    node: string,
    method: string,
    id: string,
    work: (volume: Volume) => Promise<Result>,
  ): Promise<Result> {
    return this.#mutex.run(id, async () => {
      const volume = this.#volumes.get(id);
      this.calls.push(`${node} ${method} ${id}`);
      if (volume === undefined) throw new DriverRefusal(5, `there is no volume ${id}`);
      return work(volume).catch((error: unknown) => {
        if (error instanceof DriverRefusal) this.violations.push(`${node} ${method} ${id}: ${error.message}`);
        throw error;
      });
    });
  }

  async #handle(node: LoopNode, call: DriverCall, volume: Volume): Promise<void> {
    const { method, path } = call;
    const staged = volume.staged.get(node.name);
    if (method === "NodeUnpublishVolume") {
      if (staged?.targets.has(path) === true) await unmount(node, path);
      return void staged?.targets.delete(path);
    }
    if (method === "NodeUnstageVolume") {
      if (staged === undefined) return;
      if (staged.targets.size > 0) throw new DriverRefusal(failedPrecondition, "it is still published");
      if (!staged.isBlock) await unmount(node, path);
      volume.staged.delete(node.name);
      return staged.device.close();
    }
    const { attachment } = volume;
    if (attachment?.node !== node.name) throw new DriverRefusal(failedPrecondition, "it is not attached");
    if (staged !== undefined && staged.attachment !== attachment.id)
      throw new DriverRefusal(failedPrecondition, "its mount is from before a detach");
    if (method !== "NodeExpandVolume" && call.publishContext["attachment"] !== attachment.id)
      throw new DriverRefusal(failedPrecondition, "the publish context is not that of its attachment");
    if (method === "NodeStageVolume")
      return void volume.staged.set(
        node.name,
        staged ?? (await stage(node, call, this.imageOf(call.volumeId), attachment.id)),
      );
    if (staged === undefined) throw new DriverRefusal(failedPrecondition, "it is not staged");
    return method === "NodePublishVolume" ? publish(node, call, staged) : expand(node, call, staged);
  }
}

async function stage(
  { run }: LoopNode,
  { capability: { mount }, stagingPath }: DriverCall,
  image: string,
  attachment: string,
): Promise<Staged> {
  const device = await openLoopDevice(image);
  try {
    // All nodes share one kernel, in which a revoked mount may still have the file system's UUID.
    const flags = [mount?.fsType === "xfs" ? "nouuid" : "defaults", ...(mount?.mountFlags ?? [])];
    if (mount) await run("mount", "-t", mount.fsType, "-o", flags.join(","), device.path, stagingPath);
  } catch (error) {
    await device.close();
    throw error;
  }
  return { device, attachment, isBlock: !mount, targets: new Set() };
}

async function publish(
  { run }: LoopNode,
  { path, stagingPath, readonly }: DriverCall,
  { isBlock, device, targets }: Staged,
): Promise<void> {
  if (targets.has(path)) return;
  await (isBlock ? run("touch", path) : run("mkdir", "-p", path));
  await run("mount", "-o", readonly ? "bind,ro" : "bind", isBlock ? device.path : stagingPath, path);
  targets.add(path);
}

async function expand(
  { run }: LoopNode,
  { path, capability: { mount } }: DriverCall,
  { device, targets }: Staged,
): Promise<void> {
  if (!targets.has(path)) throw new DriverRefusal(failedPrecondition, `it is not published at ${path}`);
  await runTool(["losetup", "--set-capacity", device.path]);
  if (mount) await (mount.fsType === "xfs" ? run("xfs_growfs", path) : run("resize2fs", device.path));
}

async function unmount({ run }: LoopNode, path: string): Promise<void> {
  await run("sh", "-c", '! grep -qF " $0 " /proc/self/mountinfo || umount --no-canonicalize "$0"', path);
}
