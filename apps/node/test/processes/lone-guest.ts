/** One Debian machine with the package in `/mnt`, on a network that leads nowhere. */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathOf, until } from "@revoada/harness";
import { buildImage, DebianGuest, type GuestOptions, sandboxImageOfGuests, typeInto } from "@revoada/harness/machines";
import { journalsOf } from "./journals.ts";
import { copyPackages } from "./packages.ts";
import { sharesCluster } from "./shared-cluster.ts";

export interface LoneGuest {
  readonly type: (block: string) => Promise<string>;
  readonly reboot: () => Promise<void>;
}

/**
 * Runs the machine for all tests of a suite. `/mnt` also has the host's `docker-compose`, and the archives `busybox.tar` and
 * `sandbox-*.tar`, which the containerd of its suite and of the default one need.
 */
export function sharesLoneGuest(options: GuestOptions = {}): LoneGuest {
  let folder: string;
  let guest: DebianGuest;
  const boot = () =>
    guest.powerOn(() =>
      guest.run(`ip link add eth0 up type veth peer lan; ip link set lan up
        ip address add 192.0.2.11/24 dev eth0; ip route add default via 192.0.2.1; echo nameserver 127.0.0.1 >/etc/resolv.conf`),
    );

  sharesCluster({
    start: async () => {
      folder = mkdtempSync(join(tmpdir(), "revoada-guest-"));
      const shared = join(folder, "shared");
      mkdirSync(shared);
      guest = new DebianGuest("a", join(folder, "a"), shared, { hasLoopDevices: true, ...options });
      const config = { Cmd: ["sh", "-c", "trap exit TERM; sleep 1000000 & wait"] };
      buildImage(join(shared, "busybox.tar"), { name: "docker.io/library/busybox:1.37", config });
      for (const [index, name] of [sandboxImageOfGuests(), sandboxImageOfGuests(options.suite)].entries())
        buildImage(join(shared, `sandbox-${index}.tar`), { name, config });
      copyFileSync(pathOf("docker-compose"), join(shared, "docker-compose"));
      await Promise.all([copyPackages(shared), boot()]);
    },
    logs: () => journalsOf([guest]),
    stop: async () => {
      await guest.powerOff();
      rmSync(folder, { recursive: true, force: true });
    },
  });

  return {
    type: (block) => typeInto(guest, block),
    reboot: async () => {
      await guest.run("systemctl reboot");
      await until("the end of the shutdown", () => guest.isOff || undefined);
      await guest.powerOff();
      await boot();
    },
  };
}
