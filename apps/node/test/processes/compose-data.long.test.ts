import { rmSync } from "node:fs";
import { join } from "node:path";
import { buildImage } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { machine, obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";

/** A project whose image declares `VOLUME /store`. */
async function withStore(name: string, populate: (root: string) => void = () => undefined) {
  const shell = project(name);
  const image = `${name}:1`;
  const config = { Env: ["PATH=/bin"], Volumes: { "/store": {} } };
  buildImage(join(machine.directory, name, "image.tar"), { name: image, config, populate });
  await shell.sh("revoada image import image.tar");
  const inside = (service: string, script: string) => shell.sh(`revoada compose exec -T ${service} sh -c '${script}'`);
  return { ...shell, image, inside };
}

describe.skipIf(obstacle !== undefined)("the data of a Compose project", { concurrent: true }, () => {
  sharesComposeMachine();

  test("follows its renamed directories, and its old local copy is not imported again unasked", async () => {
    const { sh, write } = project("diary");
    write({ web: server(":", { volumes: ["./data:/data"] }) });
    await sh("mkdir data; echo first day >data/rows; revoada compose up --dry-run; test ! -e .revoada-compose");
    await sh("revoada compose up; revoada compose exec -T web sh -c 'echo later >/data/rows'");
    expect(await sh("cp -a . ../diary-copy; cd ../diary-copy; revoada compose up", 2)).toContain("-p diary");
    expect(
      await sh("mkdir diary; cp -a compose.yaml data .revoada-compose diary; cd diary; revoada compose down", 2),
    ).toContain("is a copy");
    // The shell starts in the old directory, so an empty one stays.
    await sh(`rm -r diary; mv data store; sed -i s,./data:,./store:, compose.yaml; echo edited >store/rows
      cd ..; mv diary journal; mkdir diary`);
    const there = (script: string, code = 0) => sh(`cd ../journal; ${script}`, code);
    expect(await there("revoada compose up --dry-run")).toMatch(/volume .\/store +keep the data of .\/data/);
    expect(await there("revoada compose up")).toMatch(/cp .\/store\/rows web:\/data\/rows[^]*web: running, unchanged/);
    expect(await there("revoada compose exec -T web sh -c 'ls -A /data; cat /data/rows'")).toBe("rows\nlater\n");
    expect(await there("revoada compose down --purge -y; revoada compose up", 2)).toContain("./store is an old copy");
  });

  test("in an image's VOLUME outlasts an update, a rename and a new mount, until it is renewed", async () => {
    // As in a distroless image.
    const { sh, write, image, inside } = await withStore("cache", (root) => rmSync(join(root, "bin/true")));
    const first = { image, deploy: { update_config: { order: "start-first" } } };
    write({ web: server("echo 1", first) });
    await sh("revoada compose up");
    await inside("web", "echo kept >/store/rows");
    expect(await sh("revoada compose run --rm -T web ls /store"), "a one-off container has its own").not.toContain(
      "rows",
    );
    write({ web: server("echo 2", first) });
    await sh("revoada compose up");
    write({ app: server("echo 2", { image }) });
    await sh("revoada compose up");
    expect(await inside("app", "cat /store/rows")).toBe("kept\n");
    write({ app: server("echo 2", { image, volumes: ["rows:/store", "/tmp/own"] }) }, { volumes: { rows: {} } });
    await sh("revoada compose up");
    await inside("app", "touch /tmp/own/file");
    await sh("revoada compose up -V");
    expect(await inside("app", "cat /store/rows; ls /tmp/own")).toBe("kept\n");
  });

  test("in an image's VOLUME has a new project refused after the pull, which leaves no namespace", async () => {
    const { sh, write, image } = await withStore("ledger");
    write({ web: server(":", { image }) });
    await sh("revoada compose up; mkdir ../ledger-moved; mv compose.yaml ../ledger-moved");
    expect(await sh("cd ../ledger-moved; revoada compose up", 2)).toContain("this may be the project ledger");
    await sh("k wait --for=delete namespace/ledger-moved --timeout=60s");
  });

  test("that replicas hold in their image's VOLUME is given up only with consent", async () => {
    const { sh, write, image, inside } = await withStore("workers");
    write({ web: server("echo 1", { image, scale: 2 }) });
    expect(await sh("revoada compose up")).toContain("keeps data in /store, which is lost with each pod");
    write({ web: server("echo 2", { image, scale: 2 }) });
    await sh("revoada compose up --dry-run");
    await inside("web", "touch /store/rows");
    expect(await sh("revoada compose up", 2)).toContain("--abandon web/store");
    expect(await sh("revoada compose down", 1)).toMatch(/the files in web:\/store.*NO BACKUP[^]*--yes/);
    await sh("revoada compose up --abandon web/store");
  });
});
