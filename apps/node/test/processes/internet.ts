/** The servers that the guides use, on the guests' router and under their real names: Let's Encrypt, the registries of images, and an S3 store. */
import { execFileSync } from "node:child_process";
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { publishArchive, registryCommand } from "@revoada/harness/machines";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { builtImages } from "../images/built-images.ts";
import { revoada } from "./cli.ts";
import { type GuideMachines, routerAddress, whyNoGuideMachines } from "./guide-machines.ts";
import { Pebble, pebblePrograms } from "./pebble.ts";
import { buildTraefikImage } from "./traefik-image.ts";

const blobHost = "blobs.example.net";
const registry = { address: "192.0.2.5", names: ["registry-1.docker.io", "registry.k8s.io", blobHost] };
const store = { address: "192.0.2.6", names: ["s3.example.org"] };
const keys = { accessKey: "owner", secretKey: "made-up-for-the-test" };

/** What restic needs for the store. */
export const storeVariables = `AWS_ACCESS_KEY_ID=${keys.accessKey}\nAWS_SECRET_ACCESS_KEY=${keys.secretKey}\n`;

/** Why the guides cannot be typed on this host; undefined if they can. */
export async function whyNoInternet(...programs: readonly string[]): Promise<string | undefined> {
  const obstacle = whyNoGuideMachines("docker-compose", "traefik", ...pebblePrograms, ...programs);
  return obstacle ?? (builtImages.every(existsSync) ? await whyNoStandbyVolumes() : "needs .ci/install");
}

export class Internet {
  readonly pebble: Pebble;
  readonly #machines: GuideMachines;
  readonly #pemFile: string;

  /** For machines that have started empty. They trust its certificates. */
  static async start(machines: GuideMachines): Promise<Internet> {
    const internet = new Internet(machines, await Pebble.startAsLetsEncrypt(machines.router, routerAddress));
    await internet.#addNames();
    await internet.#startRegistry();
    return internet;
  }

  private constructor(machines: GuideMachines, pebble: Pebble) {
    this.pebble = pebble;
    this.#machines = machines;
    this.#pemFile = join(machines.router.directory, "servers.pem");
  }

  /** SeaweedFS, without a bucket. */
  async startStore(): Promise<void> {
    const { router } = this.#machines;
    const directory = join(router.directory, "store");
    mkdirSync(directory);
    const identities = [{ name: "owner", credentials: [keys], actions: ["Admin", "Read", "Write", "List"] }];
    writeFileSync(join(directory, "s3.json"), JSON.stringify({ identities }));
    // Its parts talk through sockets with fixed names in /tmp, and would join any other SeaweedFS of the host.
    const server = `cp ${this.#pemFile} ${directory}/tls.pem; mount --bind ${directory} /tmp; cd /tmp
      exec weed server -dir=. -ip=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=100 \\
        -s3 -s3.config=s3.json -s3.ip.bind=${store.address} -s3.port.https=443 -s3.cert.file=tls.pem -s3.key.file=tls.pem`;
    await router.startService("store", ["unshare", "--mount", "sh", "-ec", server]);
    await eventually(() => router.run("curl", "-sS", "--cacert", this.#pemFile, `https://${store.names[0]}`));
  }

  async #addNames(): Promise<void> {
    const { router, shared, workstation, members } = this.#machines;
    const altNames = [...registry.names, ...store.names].map((name) => `DNS:${name}`);
    const certificateFile = join(shared, "servers.crt");
    await router.run(
      ..."openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=servers".split(" "),
      ...["-addext", `subjectAltName=${altNames.join()}`, "-keyout", this.#pemFile, "-out", certificateFile],
    );
    writeFileSync(this.#pemFile, readFileSync(certificateFile), { flag: "a" });
    for (const { address, names } of [registry, store]) {
      await router.run("ip", "address", "add", `${address}/32`, "dev", "hub");
      for (const name of names) await this.pebble.addRecord(name, address);
    }
    writeFileSync(join(shared, "pebble-api.crt"), readFileSync(this.pebble.apiFile));
    writeFileSync(join(shared, "pebble-root.crt"), readFileSync(this.pebble.rootFile));
    const trust = "cp /mnt/*.crt /usr/local/share/ca-certificates; update-ca-certificates";
    await Promise.all([workstation, ...members].map((guest) => guest.run(trust)));
  }

  async #startRegistry(): Promise<void> {
    const { router, shared } = this.#machines;
    const directory = join(router.directory, "images");
    buildTraefikImage(join(shared, "image-traefik.tar"), (await revoada("manifest", "traefik")).out);
    const standIns = globSync(join(shared, "image-*.tar"));
    for (const archive of [...standIns, ...builtImages]) {
      const [{ annotations }] = JSON.parse(execFileSync("tar", ["-xOf", archive, "index.json"]).toString()).manifests;
      publishArchive(directory, annotations["io.containerd.image.name"].replace(/^.*?\//, ""), archive);
    }
    for (const archive of standIns) rmSync(archive);
    const settings = { directory, address: registry.address, port: 443, pemFile: this.#pemFile, blobHost };
    await router.startService("registry", registryCommand(settings));
  }
}
