import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathOf } from "@revoada/harness";
import { registryCommand } from "@revoada/harness/machines";
import { StandbyCluster, whyNoStandbys } from "../standby/cluster.ts";
import type { ClusterOptions } from "../volumes/cluster.ts";
import { hubAddress } from "../volumes/server.ts";

/** The ACME directory of pebble. */
export const authorityUrl: string = `https://${hubAddress}:14000/dir`;

const registryPort = 5000;
const packageOfProgram = {
  arping: "Debian's iputils-arping",
  curl: "Debian's curl",
  "docker-compose": "conda-forge's docker-compose",
  lego: "Debian's lego",
  openssl: "Debian's openssl",
  pebble: "Debian's pebble",
  restic: "Debian's restic",
  traefik: "conda-forge's traefik",
};

/** Why an {@link AppCluster} cannot run on this host; undefined if it can. `further` has the package of each program that the caller needs. */
export function whyNoApps(further: Readonly<Record<string, string>> = {}): string | undefined {
  const absent = Object.entries({ ...packageOfProgram, ...further }).filter(([program]) => pathOf(program) === "");
  const names = absent.map(([program, source]) => `${program} (${source})`);
  return names.length > 0 ? `needs on the PATH: ${names.join(", ")}` : whyNoStandbys();
}

/** Gives a machine an `/etc` of its own, in which it asks the hub for names and trusts pebble's API. */
function etcScript(directory: string): string {
  return `mkdir /run/etc /run/etc-work
    mount -t overlay etc -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/etc-work /etc
    rm -f /etc/resolv.conf
    echo nameserver ${hubAddress} >/etc/resolv.conf
    cat ${directory}/pebble.pem >>/etc/ssl/certs/ca-certificates.crt`;
}

/** The settings of an {@link AppCluster}. */
export interface AppClusterOptions extends ClusterOptions {
  /** Builds Traefik's image under that name, and those of the apps. Returns the directory for the registry. */
  readonly buildImages: (traefikImage: string) => string;
}

/** Three machines with containers. Their hub is the workstation, and stands in for Docker Hub, DNS and Let's Encrypt. */
export class AppCluster extends StandbyCluster {
  readonly #directory: string;
  readonly #buildImages: AppClusterOptions["buildImages"];
  #imageDirectory = "";

  constructor(directory: string, options: AppClusterOptions) {
    const bootScript = etcScript(directory);
    super(directory, { ...options, bootScript, hasContainers: true, faces: ["kubernetes?listen=0.0.0.0:6443", "ui"] });
    this.#directory = directory;
    this.#buildImages = options.buildImages;
  }

  override async start(): Promise<void> {
    const [first] = this.servers;
    const [program = "", ...words] = first.program;
    const manifest = execFileSync(program, [...words, "manifest", "traefik"], { encoding: "utf8" });
    this.#imageDirectory = this.#buildImages(/image: (\S+)/.exec(manifest)?.[1] ?? "");
    for (const { hostsDirectory } of this.servers) {
      mkdirSync(join(hostsDirectory, "docker.io"), { recursive: true });
      // containerd 1.6 ignores a file without the table `host`.
      writeFileSync(
        join(hostsDirectory, "docker.io/hosts.toml"),
        `server = "http://${hubAddress}:${registryPort}"\n[host]\n`,
      );
    }
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout pebble.key -out pebble.pem
      -subj /CN=pebble -addext subjectAltName=IP:${hubAddress}`;
    execFileSync("openssl", request.split(/\s+/), { cwd: this.#directory, stdio: "pipe" });
    await super.start();
    await this.hub.run("sh", "-ec", etcScript(this.#directory));
    await this.startRegistry();
    await this.#startAuthority();
    await first.revoada("address", "set", "--pool", "192.0.2.100-192.0.2.110");
    await this.until("the API's floating address", async () =>
      (await first.revoada("kubeconfig")).includes("192.0.2.100"),
    );
    await this.until("the API", () => this.onWorkstation("kubectl get serviceaccount default"));
  }

  startRegistry(): Promise<void> {
    const registry = registryCommand({ directory: this.#imageDirectory, address: hubAddress, port: registryPort });
    return this.hub.startService("registry", registry);
  }

  stopRegistry(): Promise<void> {
    return this.hub.signalService("registry", "KILL");
  }

  /** Installs the bundled Traefik, and points these names to it. */
  async installTraefik(...hosts: readonly string[]): Promise<void> {
    await this.onWorkstation("revoada manifest traefik | kubectl apply -f -");
    const read = (kind: string, path: string): Promise<string> =>
      this.onWorkstation(`sleep 1; kubectl -n traefik get ${kind} traefik -o 'jsonpath={.status.${path}}'`);
    await this.until("Traefik", async () => (await read("daemonset", "numberReady")) === "3", 300_000);
    const addresses = [await read("service", "loadBalancer.ingress[0].ip")];
    for (const host of hosts)
      await this.hub.run("curl", "-fsS", "-d", JSON.stringify({ host, addresses }), "http://127.0.0.1:8055/add-a");
  }

  async #startAuthority(): Promise<void> {
    const unused = ["-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv4=", "-defaultIPv6="];
    const nameServer = `${hubAddress}:53`;
    await this.hub.startService("dns", [
      "pebble-challtestsrv",
      `-dns01=${nameServer}`,
      "-management=127.0.0.1:8055",
      ...unused,
    ]);
    const pebble = {
      listenAddress: new URL(authorityUrl).host,
      managementListenAddress: `${hubAddress}:15000`,
      certificate: join(this.#directory, "pebble.pem"),
      privateKey: join(this.#directory, "pebble.key"),
      httpPort: 80,
      tlsPort: 443,
    };
    const settings = join(this.#directory, "pebble.json");
    writeFileSync(settings, JSON.stringify({ pebble }));
    await this.hub.startService("pebble", [
      "env",
      "PEBBLE_VA_NOSLEEP=1",
      "pebble",
      "-config",
      settings,
      "-dnsserver",
      nameServer,
    ]);
    // Pebble makes a new root at each start. A short list of authorities makes each call of curl cheaper.
    const trust = `curl -fsS --cacert "$0" https://${pebble.managementListenAddress}/roots/0 >"$1" && cat "$0" >>"$1"`;
    await this.until("pebble", () =>
      this.hub.run("sh", "-c", trust, pebble.certificate, "/etc/ssl/certs/ca-certificates.crt"),
    );
  }
}
