/** The apps on three packaged nodes, each on a standby volume with one copy. */
import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startOrDispose } from "../leftovers.ts";
import type { Installation } from "../packaged.ts";
import { StandbyCluster } from "../standby/cluster.ts";
import { imagesOf } from "../standby/pools.ts";
import { type App, appCount, apps, claimMebibytes, composeFileOf, visit } from "./app.ts";
import type { Side } from "./side.ts";

const maxLossSeconds = 60;
const parallelInstalls = 3;

interface Service {
  readonly metadata: { readonly namespace: string };
  readonly status?: { readonly loadBalancer?: { readonly ingress?: readonly { readonly ip: string }[] } };
}

/** The pools of one machine. */
export interface PoolUse {
  readonly claimedBytes: number;
  /** What their files take of the disk. */
  readonly reservedBytes: number;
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
      copies.some(({ ageMs = Infinity }) => ageMs < 1_000 * maxLossSeconds),
    );
    if (copied.length !== appCount) throw new Error(`${copied.length} of ${appCount} volumes have a current copy`);
  }

  pools(): readonly PoolUse[] {
    return this.machines.map(imagesOf).map((images) => ({
      claimedBytes: images.length * claimMebibytes * 2 ** 20,
      reservedBytes: images.reduce((sum, image) => sum + 512 * statSync(image).blocks, 0),
    }));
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
    await this.#cluster.onWorkstation(
      `cd ~/${app.name}; revoada compose up --size ${claimMebibytes}Mi --max-loss ${maxLossSeconds}s >&2`,
    );
  }
}
