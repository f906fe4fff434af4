/** The home of the year. Its router hands out the addresses, and stands in for Docker Hub. */
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { repository } from "@revoada/harness";
import {
  askForAddress,
  type DebianGuest,
  DhcpRouter,
  type ImageRecipe,
  registryCommand,
  type RouterLan,
  routerName,
  Visitor,
} from "@revoada/harness/machines";
import { postgres, publishImage, traefik } from "../apps/images.ts";
import { debOfCommit } from "../earlier-build.ts";
import { authorityScript } from "../home/certificates.ts";
import { buildPackage, GuestHome } from "../home/guest-home.ts";
import { hostOf } from "../home/home-app.ts";
import { startWebhook } from "../home/webhook.ts";
import { Disks } from "./disks.ts";
import type { AppName } from "./plan.ts";
import { hasHost, publishedPort } from "./projects.ts";

/** The year must know what each backup has, so it makes them all itself. `off` would not outlast the upgrade. */
const rareSchedule = "0 0 29 2 *";
const earlierCommit: string = JSON.parse(readFileSync(join(repository, "tools/last-release.json"), "utf8")).commit;
const hubName = "registry-1.docker.io";
/** In the router's own network namespace, whichever address that has. */
const anyAddress = "0.0.0.0";
const firstLan: RouterLan = { prefix: "192.0.2", gateway: 1 };
const secondLan: RouterLan = { prefix: "192.168.50", gateway: 254 };

const hubCertificateScript = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=hub \
  -addext subjectAltName=DNS:${hubName} -keyout /mnt/hub.pem -out /mnt/hub.crt; cat /mnt/hub.crt >>/mnt/hub.pem`;
const trustScript =
  "cp /mnt/hub.crt /usr/local/share/ca-certificates; update-ca-certificates; systemctl restart containerd";

/** With Debian 13's mount, the earlier release cannot otherwise start an image of six layers. The upgrade deletes the file. */
export const mountDropIn = "/etc/systemd/system/revoada.service.d/mount.conf";
const mountScript = `printf '[Service]\\nEnvironment=LIBMOUNT_FORCE_MOUNT2=always\\n' | install -D -m 644 /dev/stdin ${mountDropIn}`;

export class YearHome extends GuestHome {
  readonly disks: Disks = new Disks(this.machines.shared);
  readonly #dhcp = new DhcpRouter(this.machines.router, { renewalSeconds: 10, names: [hubName] });
  readonly #images = join(this.machines.shared, "images");
  /** The last number of each machine's address, by the `host` of its wiring. */
  readonly #reserved: Record<number, number> = {};
  readonly #hosts = new Map<DebianGuest, number>();
  readonly #cut = new Set<DebianGuest>();
  /** Where the visitors go, as DNS records and bookmarks say. */
  readonly #addresses = new Map<AppName, string>();
  #lan = firstLan;
  #lastNumber = 20;

  constructor(directory: string) {
    super(directory, (guest, host) => this.#wire(guest, host));
  }

  /** The machines that are on and connected. */
  get reachable(): readonly DebianGuest[] {
    return this.members.filter((guest) => !guest.isOff && !this.#cut.has(guest));
  }

  get pool(): string {
    return `${this.#lan.prefix}.100-${this.#lan.prefix}.109`;
  }

  /** Follows the getting-started page, with the package in `/mnt/earlier` or `/mnt/present`. */
  async found(release: "earlier" | "present"): Promise<void> {
    const { machines } = this;
    const { a, b, c, workstation, router, shared } = machines;
    await Promise.all([
      buildPackage(join(shared, "present")),
      release === "earlier" && this.#fetchEarlier(),
      machines.start(),
    ]);
    await machines.download("docker-compose");
    await workstation.run(hubCertificateScript);
    await this.startRegistry();
    await startWebhook(router, anyAddress);
    await Promise.all([workstation, a, b, c].map((guest) => this.#install(guest, release)));
    this.publish(postgres);
    await this.publishTraefik();
    const [joinLine] = /^revoada join .*/m.exec(await this.type(`revoada init --pool ${this.pool}`, a)) ?? [];
    await Promise.all([b, c].map((guest) => this.type(`${joinLine}`, guest)));
    // The earlier release has no `revoada wait`.
    await this.type(
      `until revoada health >/dev/null; do sleep 1; done
      revoada kubeconfig >/mnt/kubeconfig
      (umask 077; head -c 24 /dev/urandom | base64 >backup-password)
      revoada backup configure --repository /mnt/backups --password-file backup-password --schedule "${rareSchedule}"`,
      a,
    );
    await this.type(`export KUBECONFIG=/mnt/kubeconfig; ${authorityScript}; cp ca.pem /mnt
      revoada manifest traefik | kubectl apply -f -; kubectl -n traefik rollout status daemonset traefik`);
  }

  /** Types a script on a machine of the cluster that can be reached. One whose daemon is still starting is the last choice. */
  async onMaster(script: string): Promise<string> {
    const { reachable } = this;
    const answers = await Promise.allSettled(reachable.map((guest) => this.ask((node) => node.health(), [guest])));
    return this.type(script, reachable[answers.findIndex(({ status }) => status === "fulfilled")] ?? reachable[0]);
  }

  /** Pushes an image to the registry. A tag that exists moves, and its former digest stays. */
  publish(recipe: ImageRecipe): void {
    publishImage(this.#images, recipe);
  }

  /** Pushes the Traefik that the workstation's release brings. */
  async publishTraefik(): Promise<void> {
    const manifest = await this.machines.workstation.run("revoada manifest traefik");
    this.publish(traefik(/image: (\S+)/.exec(manifest)?.[1] ?? ""));
  }

  startRegistry(): Promise<void> {
    const pemFile = join(this.machines.shared, "hub.pem");
    const registry = registryCommand({ directory: this.#images, address: anyAddress, port: 443, pemFile });
    return this.machines.router.startService("registry", registry);
  }

  stopRegistry(): Promise<void> {
    return this.machines.router.signalService("registry", "KILL");
  }

  override addWebhook(): Promise<void> {
    return super.addWebhook(routerName);
  }

  /** Sends an app's visitors to the address that it has now. */
  async pointTo(app: AppName): Promise<void> {
    const services = `kubectl -n ${hasHost(app) ? "traefik" : app} get services`;
    this.#addresses.set(app, await this.type(`${services} -o 'jsonpath={..loadBalancer.ingress[0].ip}'`));
  }

  /** Changes the DNS records that name an address. */
  changeRecords(from: string, to: string): void {
    for (const [app, address] of this.#addresses) if (address === from) this.#addresses.set(app, to);
  }

  visitorFor(app: AppName): Visitor {
    const [scheme, port] = hasHost(app) ? ["https", 443] : ["http", publishedPort];
    const run = (...command: readonly string[]): Promise<string> => {
      const target = `${hostOf(app)}:${port}:${this.#addresses.get(app)}`;
      return this.machines.router.run(...command, "--resolve", target, "--connect-timeout", "2", "--max-time", "5");
    };
    return new Visitor(run, `${scheme}://${hostOf(app)}:${port}/cgi-bin/records`, this.authorityFile);
  }

  async setConnected(guest: DebianGuest, isConnected: boolean): Promise<void> {
    if (isConnected) this.#cut.delete(guest);
    else this.#cut.add(guest);
    await this.machines.setConnected(guest, isConnected);
  }

  /** At one instant for all. The network goes first, so that nobody hears of the failing disk. */
  async pullPlugs(...guests: readonly DebianGuest[]): Promise<void> {
    await Promise.all(guests.map((guest) => this.setConnected(guest, false)));
    await Promise.all(guests.map((guest) => this.disks.cutPower(guest)));
    await Promise.all(guests.map((guest) => guest.powerOff()));
    for (const guest of guests) this.#cut.delete(guest);
  }

  /** Undoes whatever an event has left of its fault. */
  async repair(): Promise<void> {
    for (const guest of this.#cut) await this.setConnected(guest, true);
    const off = this.members.filter(({ isOff }) => isOff);
    await Promise.all(off.map((guest) => guest.powerOff().then(() => this.machines.plugIn(guest))));
    for (const guest of this.members) await this.disks.free(guest);
  }

  /** Starts a further machine, with the present package. */
  async buy(): Promise<DebianGuest> {
    const guest = await this.machines.add(String.fromCodePoint(96 + this.#hosts.size));
    await this.#install(guest, "present");
    return guest;
  }

  /** Resolves with the address that the machine will get at its next renewal. */
  async renumber(guest: DebianGuest): Promise<string> {
    this.#reserved[this.#hosts.get(guest) ?? 0] = this.#lastNumber += 1;
    await this.#dhcp.reserve(this.#reserved);
    return `${this.#lan.prefix}.${this.#lastNumber}`;
  }

  /** It has another subnet. */
  async replaceRouter(): Promise<void> {
    this.#lan = this.#lan === firstLan ? secondLan : firstLan;
    for (const host of this.#hosts.values()) this.#reserved[host] = this.#lastNumber += 1;
    await this.#dhcp.install(this.#lan, this.#reserved);
  }

  async #fetchEarlier(): Promise<void> {
    const deb = await debOfCommit(earlierCommit);
    mkdirSync(join(this.machines.shared, "earlier"));
    copyFileSync(deb, join(this.machines.shared, "earlier", basename(deb)));
  }

  async #install(guest: DebianGuest, release: string): Promise<void> {
    if (guest !== this.machines.workstation) await guest.run(trustScript);
    if (release === "earlier") await guest.run(mountScript);
    await this.type(`apt install -y /mnt/${release}/revoada_*.deb`, guest);
  }

  async #wire(guest: DebianGuest, host: number): Promise<void> {
    const isWorkstation = guest === this.machines.workstation;
    this.#hosts.set(guest, host);
    this.#reserved[host] ??= host;
    await (isWorkstation ? this.#dhcp.install(this.#lan, this.#reserved) : this.#dhcp.reserve(this.#reserved));
    await Promise.all([askForAddress(guest), isWorkstation || this.disks.mount(guest)]);
  }
}
