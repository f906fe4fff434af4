/** A machine with a running app goes from Debian 12 to Debian 13. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { guestFiles } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { builtImages } from "../images/built-images.ts";
import { whyNoGuideMachines } from "./guide-machines.ts";
import { sharesLoneGuest } from "./lone-guest.ts";

const project = {
  services: {
    db: {
      image: "postgres:17",
      restart: "unless-stopped",
      environment: { POSTGRES_PASSWORD: "secret" },
      volumes: ["data:/var/lib/postgresql/data"],
    },
  },
  volumes: { data: {} },
};
const versions = "mount --version; containerd --version; restic version; btrfs --version";
const needed = [join(guestFiles, "bookworm/installed"), ...builtImages];
const canRun = whyNoGuideMachines("docker-compose") === undefined && needed.every(existsSync);

describe.skipIf(!canRun)("an upgrade from Debian 12 to 13", () => {
  const { type, reboot } = sharesLoneGuest({ suite: "bookworm" });
  const sql = (text: string) => type(`revoada compose exec -T db psql -U postgres -Atc '${text}'`);
  const startOfServer = () => sql("select pg_postmaster_start_time()");

  test("begins with an app that has a history and a backup", async () => {
    await type(`apt update; apt install -y /mnt/revoada_*.deb; ln -s /mnt/docker-compose /usr/local/bin
      for image in /mnt/sandbox-*.tar; do ctr --namespace k8s.io images import $image; done
      revoada init --strategy solo; revoada image import /opt/guests/images/postgres-17.tar
      mkdir shop; cd shop; echo '${JSON.stringify(project)}' >compose.yaml; revoada compose up --history --size 256Mi`);
    await sql("create table rows as select 1");
    await type(`(umask 077; echo made-up >password)
      revoada backup configure --repository /mnt/backups --password-file password; revoada backup create`);
    await sql("insert into rows values (2)");
    expect(await type(versions)).toMatch(/util-linux 2\.38[^]* 1\.6\.[^]*restic 0\.14[^]* v6\.2/);
  });

  test("leaves the app running", async () => {
    const before = await startOfServer();
    await type(`sed -i s/bookworm/trixie/ /etc/apt/sources.list; apt update
      DEBIAN_FRONTEND=noninteractive apt full-upgrade -y -o Dpkg::Options::=--force-confold`);
    expect(await type(versions)).toMatch(/util-linux 2\.41[^]* 1\.7\.[^]*restic 0\.18[^]* v6\.14/);
    expect(await eventually(startOfServer)).toBe(before);
  });

  test("starts the app's next pod with its data, also after the reboot", async () => {
    const before = await startOfServer();
    await type("revoada compose up --force-recreate");
    expect(await startOfServer()).not.toBe(before);
    expect(await sql("table rows"), "lost write").toBe("1\n2\n");
    await reboot();
    expect(await eventually(() => sql("table rows")), "lost write").toBe("1\n2\n");
    expect(await type("revoada doctor")).toMatch(/ok +containers +containerd 1\.7/);
  });

  test("restores the backup of the earlier restic", async () => {
    await type("revoada backup restore latest --namespace shop --replace --yes");
    expect(await eventually(() => sql("table rows"))).toBe("1\n");
  });
});
