/** Each machine has the data directory on a disk of its own, which can fill up, and forgets in a power cut what was not synced. */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { DebianGuest } from "@revoada/harness/machines";
import { cutOffImage, releaseImage } from "../standby/pools.ts";

const filler = "/srv/disk/films";

/** The image is sparse, and neither pools nor the filler write what they reserve. So it takes little of the host's disk. */
const size = "16G";

/** The disks, as files in the directory that the guests have at `/mnt`. */
export class Disks {
  readonly #shared: string;

  constructor(shared: string) {
    this.#shared = shared;
  }

  /** Before systemd starts. */
  async mount(guest: DebianGuest): Promise<void> {
    const image = this.#imageOf(guest);
    if (existsSync(image)) await releaseImage(image);
    else execFileSync("mkfs.ext4", ["-q", "-m", "0", "-E", "assume_storage_prezeroed=1", image, size]);
    // The earlier release cannot remove a mount that has propagated to a second path.
    await guest.run(`mkdir -p /srv/disk /var/lib/revoada; mount -o loop /mnt/${guest.name}.img /srv/disk
      mkdir -p /srv/disk/revoada; mount --bind /srv/disk/revoada /var/lib/revoada; mount --make-private /srv/disk`);
  }

  cutPower(guest: DebianGuest): Promise<void> {
    return cutOffImage(this.#imageOf(guest));
  }

  /** Leaves no block free. */
  async fill(guest: DebianGuest): Promise<void> {
    // fallocate keeps what it has got when the room runs out.
    await guest.run(`mountpoint -q /srv/disk; ! fallocate --length ${size} ${filler}`);
  }

  async free(guest: DebianGuest): Promise<void> {
    await guest.run(`rm -f ${filler}`);
  }

  #imageOf({ name }: DebianGuest): string {
    return join(this.#shared, `${name}.img`);
  }
}
