/** Types the page on databases into Debian machines. They have no internet, so they are given the image. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { programInGuest } from "@revoada/harness";
import {
  buildImage,
  DebianGuest,
  debianRoot,
  Hub,
  sandboxImageOfGuests,
  whyNoContainers,
} from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { builtImages } from "../images/built-images.ts";
import { agreeing } from "./guide-page.ts";
import { journalsOf } from "./journals.ts";
import { sharesCluster } from "./shared-cluster.ts";

const page = readFileSync(join(import.meta.dirname, "../../../../docs/database.md"), "utf8");
const blocks = new Map(Array.from(page.matchAll(/^```sh\n# (.*?)\n(.*?)^```$/gms), ([, place, text]) => [place, text]));

const install = `
  printf '#!/bin/sh\\nexec ${programInGuest} "$@"' >/usr/local/bin/revoada
  chmod +x /usr/local/bin/revoada
  for image in /mnt/*.tar /opt/guests/images/postgres-17.tar; do ctr --namespace k8s.io images import $image; done
  apt update`;

let folder: string;
let workstation: Hub;
let guests: readonly DebianGuest[];
let node: string;
let home: DebianGuest;
let other: DebianGuest;

function block(place: string): string {
  expect([...blocks.keys()]).toContain(place);
  return blocks.get(place) as string;
}

function boot(guest: DebianGuest): Promise<void> {
  const host = 11 + guests.indexOf(guest);
  return guest.powerOn((pid) => {
    workstation.addCable(pid);
    return guest.run(`ip link set eth0 address 02:00:00:00:00:${host} up; ip address add 192.0.2.${host}/24 dev eth0
      ip route add default via 192.0.2.1; echo nameserver 192.0.2.1 >/etc/resolv.conf`);
  });
}

function onWorkstation(script: string): Promise<string> {
  return workstation.run("bash", "-ec", `cd; export KUBECONFIG=${folder}/shared/kubeconfig\n${script}`);
}

const canRun = whyNoContainers() === undefined && [debianRoot, ...builtImages].every(existsSync);

describe.skipIf(!canRun)("a database on three machines", () => {
  let joinLine: string;

  sharesCluster({
    start: async () => {
      folder = mkdtempSync(join(tmpdir(), "revoada-database-"));
      const shared = join(folder, "shared");
      mkdirSync(join(shared, "backups"), { recursive: true });
      // Like the real one it ends at SIGTERM, or the reboot would wait for it.
      buildImage(join(shared, "sandbox.tar"), {
        name: sandboxImageOfGuests(),
        config: { Cmd: ["sh", "-c", "trap exit TERM; sleep 1000000 & wait"] },
      });
      guests = ["a", "b", "c"].map((name) => new DebianGuest(name, join(folder, name), shared));
      workstation = new Hub(join(folder, "workstation"), "192.0.2.1");
      await workstation.start();
      await Promise.all(
        guests.map((guest) => boot(guest).then(() => guest.run(`${install}\n${block("on each machine")}`))),
      );
      const [first, ...others] = guests as [DebianGuest, ...DebianGuest[]];
      const founded = await first.run("revoada init --pool 192.0.2.100-192.0.2.109");
      joinLine = /^revoada join .*/m.exec(founded)![0];
      for (const guest of others) await guest.run(joinLine);
      await first.run("revoada wait --nodes 3; revoada kubeconfig >/mnt/kubeconfig");
    },
    logs: () => journalsOf(guests),
    stop: async () => {
      for (const guest of guests) await guest.powerOff();
      await workstation[Symbol.asyncDispose]();
      rmSync(folder, { recursive: true, force: true });
    },
  });

  test("starts, and is backed up on schedule", async () => {
    expect(await onWorkstation(block("on the workstation"))).toContain("INSERT 0 1");
    node = (await onWorkstation("kubectl get pod db-0 --output jsonpath={.spec.nodeName}")).trim();
    home = guests.find(({ name }) => node.startsWith(`${name}-`))!;
    other = guests.find((guest) => guest !== home)!;
    await other.run(block("on any machine"));
    // The quarter of an hour passes sooner, and only once.
    await other.run('revoada backup configure --schedule "@every 10s"');
    await expect.poll(() => other.run("revoada backup list")).toContain("whole");
    await expect.poll(() => other.run("revoada backup configure --schedule off")).toBeDefined();
    await expect.poll(() => other.run("revoada status")).not.toContain("is running");
    await other.run(block("after the first backup"));
  });

  test("shuts down cleanly at a reboot, and keeps all rows", async () => {
    await onWorkstation(block("on the workstation, before the reboot"));
    await home.run("systemctl reboot");
    await expect.poll(() => home.isOff).toBe(true);
    await home.powerOff();
    await expect.poll(() => other.run("revoada incidents")).toMatch(/repairing.*db waiting/);
    await boot(home);
    const rows = () => onWorkstation(block("on the workstation, once the machine is up"));
    await expect.poll(rows, { message: "lost write" }).toMatch(/before the backup\s+after the backup/);
    expect(await onWorkstation("kubectl logs db-0")).toContain("database system was shut down at");
  });

  test("is restored after the loss of its machine, without the row that came after the backup", async () => {
    await home.run("ip link delete eth0");
    await home.powerOff();
    const advice = new RegExp(`needs you.*db waiting[^]*revoada node remove ${node} --gone`);
    await expect.poll(() => other.run(block("on another machine"))).toMatch(advice);
    expect(await other.run(agreeing(block("on that other machine")).replace("NODE", node))).toMatch(
      /default\/data-db-0: last backup \w+ old[^]*was removed[^]*join another machine/,
    );
    const rows = () => onWorkstation(block("on the workstation, after the restore"));
    await expect.poll(rows, { message: "lost write" }).toMatch(/before the backup\s+\(1 row\)/);
    await expect.poll(() => other.run("revoada incidents")).toMatch(/db ready[^]*Join another machine/);
  });

  test("does not start on the machine if that returns, which joins again after a reset", async () => {
    await boot(home);
    await expect.poll(() => home.run("systemctl is-failed revoada")).toContain("failed");
    expect(await home.run("journalctl -u revoada -o cat -n 20")).toContain("was removed while it was dead");
    expect(await home.run("ctr --namespace k8s.io tasks list --quiet")).toBe("");
    await other.run("revoada token create >/mnt/token");
    await home.run(
      `revoada reset --yes --data-dir /var/lib/revoada; ${joinLine.replace(/rvd1\S+/, "$$(cat /mnt/token)")}`,
    );
    await expect.poll(() => other.run("revoada formation")).toContain("removed permanently");
    await expect.poll(() => other.run("revoada health; revoada incidents")).not.toMatch(/needs you|repairing/);
    expect(await onWorkstation(block("on the workstation, after the restore"))).toContain("(1 row)");
  });
});
