/** Projects that the last release has started, under the daemon and the commands of this one. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { program } from "@revoada/harness";
import { buildImage, guestFiles } from "@revoada/harness/machines";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { describe, expect, test } from "vitest";
import { job, machine, obstacle, project, server, sharesComposeMachine, startDaemon } from "./compose-machine.ts";

/** `.ci/install` puts it there. */
const tree = join(guestFiles, "last-release");
// 0.6.0 needs the variable to mount an image of six layers with a current mount.
const earlier = [
  "env",
  "LIBMOUNT_FORCE_MOUNT2=always",
  process.execPath,
  "--conditions=@revoada/source",
  join(tree, "apps/node/src/main.ts"),
];
const canRun = obstacle === undefined && existsSync(join(tree, "installed"));
const hasPools = spawnSync("restic", ["version"]).status === 0 && (await whyNoStandbyVolumes()) === undefined;

const volumes = ["store:/store", "./data:/data", "./site:/site:ro", "./settings.ini:/settings.ini", "/anonymous"];
const written = "/store/rows /data/rows /settings.ini /anonymous/rows /of-image/rows";

const services = (version: number) => ({
  migrate: job("echo migrate >>/store/runs", { volumes: ["store:/store"] }),
  api: server("echo $$VERSION >/tmp/version; httpd -p 8000 -h /tmp", {
    image: "shop/api:1",
    environment: { VERSION: version },
    volumes,
    depends_on: { migrate: { condition: "service_completed_successfully" } },
  }),
  // It resolves the name once, as its image tells.
  front: server("until ping -c 1 api | grep -m 1 -oE '([0-9]+[.]){3}[0-9]+' >/tmp/upstream; do sleep 1; done", {
    image: "shop/nginx:1",
    restart: "always",
    depends_on: ["api"],
    ports: ["8080:80"],
  }),
  restore: job("echo old dump >/store/rows", { profiles: ["restore"], restart: "no", volumes: ["store:/store"] }),
});

const pids = () => machine.run("sh", "-c", "pgrep -f '^(httpd|sleep 3600)'");
const visit = "revoada compose exec -T front sh -c 'timeout 20 wget -qO- http://$(cat /tmp/upstream):8000/version'";

/** Its second version deletes a file at each start. */
const notesOf = (version: number) => ({
  web: server(version === 1 ? ":" : "rm -f /data/large", {
    environment: { VERSION: version },
    volumes: ["files:/data"],
  }),
});
const fill = `cd /data; head -c 3000000 /dev/urandom >large; mkdir -m 750 folder; echo first >folder/note
  chown 1000:1001 folder/note; ln folder/note hard; ln -s folder/note soft; truncate -s 9M sparse`;
const survey = `cd /data; echo version $VERSION; find . -type f | sort | xargs md5sum
  find . -mindepth 1 | sort | xargs stat -c "%N %A %u:%g %h %Y"`;

describe.skipIf(!canRun)("a project of the last release", { timeout: 300_000 }, () => {
  sharesComposeMachine(earlier);
  let shop: ReturnType<typeof project>;
  let data: string;
  const readData = () => shop.sh(`revoada compose exec -T api cat ${written} /site/page`);
  let notes: ReturnType<typeof project>;
  let backedUp: string;
  let inPool: string;
  const readNotes = () => notes.sh(`revoada compose exec -T web sh -c '${survey}'`);

  test.skipIf(!hasPools)("gets a pool and a backup from that release", async () => {
    notes = project("notes");
    notes.write(notesOf(1), { volumes: { files: {} } });
    await notes.sh(`revoada compose up --max-loss 1m --size 32Mi; revoada compose exec -T web sh -ec '${fill}'
      (umask 077; echo a password for this test >password)
      revoada backup configure --repository ~/backups --password-file password; revoada backup create`);
    backedUp = await readNotes();
    await notes.sh("revoada compose exec -T web sh -c 'echo second >>/data/hard'");
    inPool = await readNotes();
    expect(inPool).not.toBe(backedUp);
  });

  test("keeps its pids through the upgrade", async () => {
    shop = project("shop");
    for (const name of ["api", "nginx"]) {
      const archive = join(machine.directory, `${name}.tar`);
      buildImage(archive, {
        name: `docker.io/shop/${name}:1`,
        config: name === "api" ? { Volumes: { "/of-image": {} } } : {},
      });
      await machine.importImage(archive);
    }
    shop.write(services(1), { volumes: { store: {} } });
    await shop.sh(`mkdir data site; echo first day >data/rows; echo a=1 >settings.ini
      echo page >site/page; head -c 800000 /dev/zero >site/large
      revoada compose --profile restore up --size 2Gi
      revoada compose exec -T api sh -c 'for file in ${written}; do echo "a month of $file" >$file; done'`);
    data = await readData();
    const before = await pids();
    await machine.signalService("revoada", "TERM");
    await shop.sh("while kill -0 $(cat /run/revoada.pid) 2>/dev/null; do sleep 0.2; done");
    await startDaemon(program);
    await shop.sh("revoada wait");
    expect(await shop.sh(visit)).toBe("1\n");
    expect(await readData()).toBe(data);
    expect(before.trim().split("\n")).toHaveLength(hasPools ? 4 : 3);
    expect(await pids()).toBe(before);
  });

  test("keeps its data and settings through the next up", async () => {
    await shop.sh("revoada compose up");
    expect(await readData()).toBe(data);
    expect(await shop.sh(visit)).toBe("1\n");
    expect(await shop.sh("k get pvc data -o jsonpath={.spec.resources.requests.storage}")).toBe("2Gi");
    if (hasPools) expect(await shop.sh("k get pvc data -o jsonpath={.spec.storageClassName}")).toBe("compose");
  });

  test("keeps its data, and its proxy reaches the backend, through an update", async () => {
    shop.write(services(2), { volumes: { store: {} } });
    await shop.sh("revoada compose up");
    expect(await readData()).toBe(data);
    expect(await shop.sh(visit)).toBe("2\n");
  });

  test("has its large read-only directory follow local edits, and its data in an export", async () => {
    await shop.sh("echo edited >site/page; revoada compose up; revoada compose -p shop export out");
    expect(await shop.sh("revoada compose exec -T api cat /site/page")).toBe("edited\n");
    expect(await shop.sh("cat out/anonymous/*of-image/rows")).toBe("a month of /of-image/rows\n");
  });

  test.skipIf(!hasPools)("keeps its pool, and goes back to before its first update", async () => {
    expect(await readNotes()).toBe(inPool);
    notes.write(notesOf(2), { volumes: { files: {} } });
    expect(await notes.sh("revoada compose up")).toContain("took point");
    expect(await readNotes()).not.toContain("large");
    await notes.sh("revoada compose rollback --yes");
    expect(await readNotes()).toBe(inPool);
  });

  test.skipIf(!hasPools)("comes back whole from the backup of that release", async () => {
    await notes.sh("revoada compose up; revoada backup verify latest");
    await notes.sh("revoada backup restore latest --namespace notes --replace --yes");
    expect(await readNotes()).toBe(backedUp);
  });
});
