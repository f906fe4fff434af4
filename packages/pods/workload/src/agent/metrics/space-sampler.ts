import { realpath, statfs } from "node:fs/promises";
import type { RuntimeStorage, VolumeUsage } from "@revoada/fabric";
import { isWithin, runTool } from "@revoada/utils/runtime";
import type { ClaimSample, FileSystemSample, SpaceSample } from "../../core/metrics/samples.ts";
import { TimeSlice } from "../../faces/time-slice.ts";
import { readKernelFile } from "./machine.ts";
import type { MetricsContext } from "./node-sampler.ts";
import { SlowReadings } from "./slow-readings.ts";

const statTimeoutMs = 10_000;

function spaceOf([
  size = 0,
  blocks = 0,
  free = 0,
  available = 0,
  inodes = 0,
  inodesFree = 0,
]: readonly number[]): FileSystemSample {
  return {
    capacityBytes: size * blocks,
    availableBytes: size * available,
    usedBytes: size * (blocks - free),
    // File systems without a fixed number of inodes, such as Btrfs, report 0.
    ...(inodes > 0 && { inodes, inodesFree, inodesUsed: inodes - inodesFree }),
  };
}

function reportedSpace(usage: VolumeUsage | undefined): FileSystemSample | undefined {
  return usage && { ...usage, availableBytes: Math.max(0, usage.capacityBytes - usage.usedBytes) };
}

async function localSpace(path: string): Promise<FileSystemSample> {
  const { bsize, blocks, bfree, bavail, files, ffree } = await statfs(path);
  return spaceOf([bsize, blocks, bfree, bavail, files, ffree]);
}

/** A plugin's mount or a path of the host may be on a server that hangs. That must not take threads from the pool, which syncs the log. */
async function externalSpace(path: string, signal: AbortSignal): Promise<FileSystemSample> {
  const output = await runTool(["stat", "-f", "-c", "%S %b %f %a %c %d", "--", path], {
    signal,
    timeoutMs: statTimeoutMs,
  });
  return spaceOf(output.split(" ").map(Number));
}

async function diskOf(directory: string): Promise<SpaceSample["node"]> {
  const path = `${await realpath(directory)}/`.replaceAll(" ", "\\040");
  const mounts = [...readKernelFile("/proc/self/mounts").matchAll(/^(\S+) (\S*?)\/? /gm)]
    .map(([, device = "", mountPoint = ""]) => ({ device, mountPoint }))
    .filter(({ mountPoint }) => path.startsWith(`${mountPoint}/`))
    .toSorted((one, other) => one.mountPoint.length - other.mountPoint.length);
  return { device: mounts.at(-1)?.device ?? "", space: await localSpace(directory) };
}

/** Measures the node's disks, the layers of containers and the volumes of claims. What hangs is left out. */
export class SpaceSampler {
  readonly #context: MetricsContext;
  readonly #disks: SlowReadings<SpaceSample["node"]>;
  readonly #volumes: SlowReadings<FileSystemSample>;
  readonly #layers: SlowReadings<Awaited<ReturnType<RuntimeStorage["layers"]>>>;

  constructor(context: MetricsContext) {
    this.#context = context;
    this.#disks = new SlowReadings(context.clock);
    this.#volumes = new SlowReadings(context.clock);
    this.#layers = new SlowReadings(context.clock);
  }

  disk(directory: string = this.#context.directory): Promise<SpaceSample["node"]> {
    return this.#disks.get(directory, () => diskOf(directory));
  }

  async sample(): Promise<SpaceSample> {
    const storage = this.#context.runtimes.find((runtime) => runtime.storage !== undefined)?.storage;
    const [node, images, layers = []] = await Promise.all([
      this.disk(),
      storage && this.disk(storage.directory),
      storage && this.#layers.get("", () => storage.layers()),
    ]);
    const sizes = layers.map(
      ({ pod, program, bytes, inodes }) =>
        [`${pod}/${program}`, { ...images?.space, usedBytes: bytes, inodesUsed: inodes }] as const,
    );
    return { node, images, layers: new Map(sizes) };
  }

  async claims(): Promise<readonly ClaimSample[]> {
    const { workers, directory, clock, signal } = this.#context;
    const slice = new TimeSlice(clock);
    const found: Promise<ClaimSample | undefined>[] = [];
    for (const worker of workers.all()) {
      if (worker.deleted.aborted || worker.isFinished) continue;
      const { namespace = "default" } = worker.pod.metadata;
      for (const { volume, name, path, isExternal, usage } of worker.claims()) {
        await slice.pause();
        const reading = usage
          ? Promise.resolve(reportedSpace(usage()))
          : this.#volumes.get(`${namespace}/${name}`, () =>
              isExternal || !isWithin(path, directory) ? externalSpace(path, signal) : localSpace(path),
            );
        found.push(reading.then((space) => space && { pod: worker.uid, volume, namespace, name, space }));
      }
    }
    return (await Promise.all(found)).filter((claim) => claim !== undefined);
  }
}
