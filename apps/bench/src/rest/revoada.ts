/** The apps on three packaged nodes, each on a standby volume with one copy. */
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { pause } from "../host.ts";
import { startOrDispose } from "../leftovers.ts";
import type { Installation } from "../packaged.ts";
import { StandbyCluster } from "../standby/cluster.ts";
import { devicesOf, imagesOf } from "../standby/pools.ts";
import { type App, appCount, apps, composeFileOf, visit } from "./app.ts";
import type { Side } from "./side.ts";

const maxAgeMs = 60_000;
/** Longer than a pool takes to give back what it has reserved ahead. */
const shrinkMs = 90_000;
const parallelInstalls = 3;

interface Service {
  readonly metadata: { readonly namespace: string };
  readonly status?: { readonly loadBalancer?: { readonly ingress?: readonly { readonly ip: string }[] } };
}

/** The pools of one machine. */
export interface PoolUse {
  /** What their files take of the disk. */
  readonly reservedBytes: number;
  /** To their loop devices, since those were set up. */
  readonly writtenBytes: number;
}

function reservedBytesOf(image: string): number {
  return 512 * statSync(image).blocks;
}

/** The seventh field of a device's `stat` counts the sectors that were written. */
function writtenBytesOf(image: string): number {
  const [device] = devicesOf(image);
  if (device === undefined) throw new Error(`no loop device has ${image}`);
  return (
    512 *
    Number(
      readFileSync(`/sys/block/${basename(device)}/stat`, "utf8")
        .trim()
        .split(/\s+/)[6],
    )
  );
}

export class RevoadaSide implements Side, AsyncDisposable {
  readonly daemon = "revoada";
  readonly helperProgram: string;
  readonly machines: StandbyCluster["servers"];
  readonly #cluster: StandbyCluster;

  static open(directory: string, installation: Installation): Promise<RevoadaSide> {
    return startOrDispose(new RevoadaSide(directory, installation), (side) => side.#start());
  }

  private constructor(directory: string, { command, node }: Installation) {
    const faces = ["kubernetes?listen=0.0.0.0:6443"];
    this.#cluster = new StandbyCluster(directory, { program: [command], hasContainers: true, faces });
    this.machines = this.#cluster.servers;
    this.helperProgram = node;
  }

  async check(): Promise<void> {
    const services = await this.machines[0].list<Service>("Service");
    for (const app of apps) {
      const own = services.filter(({ metadata }) => metadata.namespace === app.name);
      const address = own.flatMap(({ status }) => status?.loadBalancer?.ingress ?? [])[0]?.ip;
      if (address === undefined) throw new Error(`${app.name} has no address`);
      await visit(this.#cluster.hub, address, app);
    }
    const copied = (await this.#cluster.claims()).filter(({ copies = [] }) =>
      copies.some(({ ageMs = Infinity }) => ageMs < maxAgeMs),
    );
    if (copied.length !== appCount) throw new Error(`${copied.length} of ${appCount} volumes have a current copy`);
  }

  pools(): readonly PoolUse[] {
    return this.machines.map(imagesOf).map((images) => ({
      reservedBytes: images.reduce((sum, image) => sum + reservedBytesOf(image), 0),
      writtenBytes: images.reduce((sum, image) => sum + writtenBytesOf(image), 0),
    }));
  }

  /** Has one app write files of 10 MB. Resolves with what its pools take once they are copied, the largest first. */
  async reservedAfterWriting(bytes: number): Promise<readonly number[]> {
    const cluster = this.#cluster;
    const write = `for n in $(seq ${Math.round(bytes / 1e7)}); do dd if=/dev/zero of=/data/$n bs=1000000 count=10 status=none; done`;
    await cluster.onWorkstation(`cd ~/app1; revoada compose exec -T db sh -ec '${write}' </dev/null`);
    const writtenMs = performance.now();
    const isCopied = async (): Promise<boolean> => {
      await pause(5_000);
      const { copies = [] } = (await cluster.claims()).find(({ namespace }) => namespace === "app1") ?? {};
      return copies.some(({ ageMs = Infinity }) => ageMs < performance.now() - writtenMs);
    };
    await cluster.until("the copy of the files", isCopied, 900_000);
    await pause(shrinkMs);
    const sizes = this.machines.flatMap(imagesOf).map(reservedBytesOf);
    return sizes.toSorted((one, other) => other - one).slice(0, 2);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cluster[Symbol.asyncDispose]();
  }

  async #start(): Promise<void> {
    const cluster = this.#cluster;
    const [first] = this.machines;
    await cluster.start();
    await first.revoada("image", "import", join(first.directory, "busybox.tar"));
    await first.revoada("address", "set", "--pool", "192.0.2.100-192.0.2.139");
    await cluster.until("the API", () => cluster.onWorkstation("kubectl get serviceaccount default"));
    for (let at = 0; at < appCount; at += parallelInstalls)
      await Promise.all(apps.slice(at, at + parallelInstalls).map((app) => this.#install(app)));
    await cluster.until("the apps and their copies", () => this.check().then(() => true));
  }

  async #install(app: App): Promise<void> {
    const directory = join(this.#cluster.hub.directory, app.name);
    mkdirSync(directory);
    writeFileSync(join(directory, "compose.yaml"), JSON.stringify(composeFileOf(app)));
    await this.#cluster.onWorkstation(`cd ~/${app.name}; revoada compose up >&2`);
  }
}
