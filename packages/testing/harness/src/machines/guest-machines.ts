/** The machines of the getting-started page. They have no internet, so what the guides download is put there beforehand. */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathOf, whyMissing } from "../host-programs.ts";
import { until } from "../waiting.ts";
import { DebianGuest, debianRoot, type GuestOptions, sandboxImageOfGuests } from "./debian-guest.ts";
import { Hub } from "./hub.ts";
import { buildImage, type ImageRecipe } from "./image.ts";
import { whyNoContainers } from "./machine.ts";

/** The gateway and name server of the guests. */
export const routerAddress = "192.0.2.1";

/** Longer than any wait of the guides' commands, short of `up`'s ten minutes. */
const typingMs = 200_000;

/** A shell that keeps its directory and variables from one block to the next, and stops at the first failure, also in a pipe. */
const terminal = `set -o pipefail; touch ~/.terminal; . ~/.terminal
  trap '{ export -p; echo "cd $PWD"; } >~/.terminal' EXIT`;

/** Why {@link GuestMachines} cannot run on this host; undefined if they can. */
export function whyNoGuestMachines(...programs: readonly string[]): string | undefined {
  return (
    whyMissing("kubectl", ...programs) ??
    whyNoContainers() ??
    (existsSync(debianRoot) ? undefined : "needs .ci/install")
  );
}

/** Types a block as a user would, with all its output. */
export function typeInto(guest: DebianGuest, block: string): Promise<string> {
  return guest.run(`${terminal}\n${block}`, typingMs);
}

/** Gives `eth0` of a guest its address and routes, before each boot. `host` is 10 for the workstation, and counts up from there. */
export type Wiring = (guest: DebianGuest, host: number) => Promise<unknown>;

/** Fixed addresses in the router's network. */
export const homeWiring: Wiring = (guest, host) =>
  guest.run(`ip address add 192.0.2.${host}/24 dev eth0
    ip route add default via ${routerAddress}; echo nameserver ${routerAddress} >/etc/resolv.conf`);

/** Debian machines from 192.0.2.11 on, a workstation that may log in to them, and their router. */
export class GuestMachines implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "revoada-debian-"));
  /** `/mnt` on each guest. */
  readonly shared: string = join(this.#folder, "shared");
  /** Also stands in for the internet. */
  readonly router: Hub = new Hub(join(this.#folder, "router"), routerAddress);
  readonly workstation: DebianGuest;
  readonly a: DebianGuest;
  readonly b: DebianGuest;
  readonly c: DebianGuest;
  /** The three of the page. */
  readonly members: readonly DebianGuest[];
  readonly #guests: DebianGuest[];
  readonly #logs: Record<string, string> = {};
  readonly #pids = new Map<DebianGuest, number>();
  readonly #wiring: Wiring;
  readonly #options: GuestOptions;

  constructor(wiring: Wiring = homeWiring, options: GuestOptions = {}) {
    this.#wiring = wiring;
    this.#options = { hasLoopDevices: true, ...options };
    mkdirSync(this.shared);
    this.workstation = this.#guest("workstation");
    this.a = this.#guest("a");
    this.b = this.#guest("b");
    this.c = this.#guest("c");
    this.members = [this.a, this.b, this.c];
    this.#guests = [this.workstation, ...this.members];
  }

  /**
   * The machines get the images of the getting-started page, these, and any archives `image-*.tar` in {@link shared}.
   * Empty machines have no containerd to take them, so the archives stay there.
   */
  async start(...recipes: readonly ImageRecipe[]): Promise<void> {
    const names = ["docker.io/library/busybox:1.37", sandboxImageOfGuests()];
    // Like the real sandbox image, they end at SIGTERM. A shutdown would otherwise wait 90 s for them.
    const sleepers = names.map((name) => ({
      name,
      config: { Cmd: ["sh", "-c", "trap exit TERM; sleep 1000000 & wait"] },
    }));
    for (const [index, recipe] of [...sleepers, ...recipes].entries())
      buildImage(join(this.shared, `image-${index}.tar`), recipe);
    await this.router.start();
    await this.router.run(
      "sh",
      "-ec",
      `mkdir /run/upper /run/work; mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work etc /etc
      rm -f /etc/resolv.conf; echo nameserver ${routerAddress} >/etc/resolv.conf`,
    );
    await this.plugIn(this.workstation);
    if (this.#options.isEmpty !== true)
      await this.workstation.run(`for image in /mnt/image-*.tar; do ctr --namespace k8s.io images import $image; done
      rm /mnt/image-*.tar; systemctl stop containerd`);
    await Promise.all(this.members.map((guest) => this.#firstBoot(guest)));
    await this.download("kubectl");
    const key = await this.workstation.run(`ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519 >/dev/null
      echo StrictHostKeyChecking accept-new >.ssh/config; cat .ssh/id_ed25519.pub`);
    const admit = `mkdir -p .ssh; echo '${key}' >.ssh/authorized_keys; systemctl enable --now ssh`;
    await Promise.all(this.members.map((guest) => guest.run(admit)));
  }

  /** Starts a further machine. */
  async add(name: string): Promise<DebianGuest> {
    const guest = this.#guest(name);
    this.#guests.push(guest);
    await this.#firstBoot(guest);
    return guest;
  }

  /** Gives the workstation a program of this host. */
  async download(program: string): Promise<void> {
    copyFileSync(pathOf(program), join(this.shared, program));
    await this.workstation.run(`ln -s /mnt/${program} /usr/local/bin`);
  }

  plugIn(guest: DebianGuest): Promise<void> {
    const host = 10 + this.#guests.indexOf(guest);
    return guest.powerOn(async (pid) => {
      this.#pids.set(guest, pid);
      this.router.addCable(pid);
      await guest.run(`ip link set eth0 address 02:00:00:00:00:${host} up`);
      await this.#wiring(guest, host);
    });
  }

  /** Lets the switch pass the frames of a running guest, or drop them. Its link stays up, as behind a second switch. */
  async setConnected(guest: DebianGuest, isConnected: boolean): Promise<void> {
    await this.router.setConnected(this.#pids.get(guest) ?? 0, isConnected);
  }

  /** The link goes first, because the kernel would tell the peers of the killed processes. */
  async pullPlug(guest: DebianGuest): Promise<void> {
    await this.#readLog(guest);
    await guest.run("ip link delete eth0");
    await guest.powerOff();
  }

  /** The machines that have this address on a link. There is none while it moves, so this waits. */
  holdersOf(address: string): Promise<readonly DebianGuest[]> {
    return until(`a holder of ${address}`, async () => {
      const holders: DebianGuest[] = [];
      for (const guest of this.#guests.filter(({ isOff }) => !isOff))
        if ((await guest.run("ip address")).includes(` ${address}/`)) holders.push(guest);
      return holders.length > 0 ? holders : undefined;
    });
  }

  /** The daemons' logs, by the names of their machines. */
  async logs(): Promise<Readonly<Record<string, string>>> {
    for (const guest of this.#guests) if (!guest.isOff) await this.#readLog(guest);
    return this.#logs;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const guest of this.#guests) await guest.powerOff();
    await this.router[Symbol.asyncDispose]();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #firstBoot(guest: DebianGuest): Promise<void> {
    guest.copyImagesFrom(this.workstation);
    return this.plugIn(guest);
  }

  async #readLog(guest: DebianGuest): Promise<void> {
    this.#logs[guest.name] = await guest.run("journalctl --quiet -u revoada -o cat | tail -c 900000");
  }

  #guest(name: string): DebianGuest {
    return new DebianGuest(name, join(this.#folder, name), this.shared, this.#options);
  }
}
