import { spawnSync } from "node:child_process";
import { eventually } from "@revoada/harness";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { describe, expect, test } from "vitest";
import { machine, obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";

const hasRestic = spawnSync("restic", ["version"]).status === 0;
const hasPools = (await whyNoStandbyVolumes()) === undefined;

describe.skipIf(obstacle !== undefined || !hasRestic)("with containerd and restic", () => {
  sharesComposeMachine();

  test.skipIf(!hasPools)(
    "a point of the history gives a copy without any backup",
    async () => {
      const { sh, write } = project("notes");
      const show = (name: string) =>
        sh(`revoada compose -p ${name} exec -T app sh -c 'echo $VERSION $(cat /data/note)'`);
      const writeVersion = (VERSION: string) =>
        write({ app: server(":", { environment: { VERSION }, volumes: ["./data:/data"] }) });
      const storageClass = `{ apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { name: history },
      provisioner: revoada.dev/standby, volumeBindingMode: WaitForFirstConsumer, parameters: { copies: "0" } }`;
      writeVersion("first");
      await sh(`echo '---\n${storageClass}' | k apply -f -; mkdir data; echo old >data/note
      revoada compose up --storage-class history --size 32Mi`);
      const { point } = JSON.parse(await sh("revoada volume snapshot notes/data -o json"));
      const copy = `revoada volume copy notes/data --at ${point.number} --as notes-test`;
      await eventually(() => sh(`${copy} --dry-run`));
      writeVersion("second");
      await sh("revoada compose up; revoada compose exec -T app sh -c 'echo new >/data/note'");

      const said = await sh(copy);
      expect(said).toContain(`made the copy notes-test from point ${point.number} (`);
      expect(said).not.toMatch(/stopping its pods|the backup|--pull always/);
      expect([await show("notes-test"), await show("notes")]).toEqual(["first old\n", "second new\n"]);
      await sh("revoada compose -p notes-test down --volumes --yes; k wait --for=delete namespace/notes-test");
    },
    180_000,
  );

  test("a backup gives single files, and a copy that has the old data and no way in or out", async () => {
    const { sh, write, pods } = project("shop");
    const inside = (name: string, script: string) => sh(`revoada compose -p ${name} exec -T web sh -c '${script}'`);
    const get = (name: string, url: string) => inside(name, `timeout 2 wget -qO- ${url} 2>/dev/null || echo closed`);
    const addressOf = (name: string) =>
      sh(`k -n ${name} get pod -l compose.revoada.dev/service=db -o jsonpath={..podIP}`);
    const outside = "require('http').createServer((_, answer) => answer.end('outside\\n')).listen(9000, '192.0.2.11')";
    await machine.startService("outside", [process.execPath, "-e", outside]);
    const networks = ["default", "common"];
    write(
      {
        db: server("httpd -p 80 -h /data", { volumes: ["./data:/data"], ports: ["8080:80"], networks }),
        web: server(":", { depends_on: ["db"], networks }),
      },
      { networks: { common: { name: "common" } } },
    );
    await sh(`mkdir data; echo old >data/page; revoada compose up; echo secret >~/password
      revoada backup configure -r ~/backups --password-file ~/password; revoada backup create
      revoada compose exec -T db sh -c 'echo new >/data/page'`);
    const before = await pods();

    const { files } = JSON.parse(await sh("revoada backup files latest --claim data -n shop -R -o json"));
    const { path } = files.find((file: { path: string }) => file.path.endsWith("/page"));
    const fetch = `revoada backup fetch latest --claim shop/data ${path}`;
    expect(await sh(`${fetch} -; ${fetch} . >/dev/null; cat page`)).toBe("old\nold\n");
    expect(await sh(`${fetch} .`, 1)).toMatch(/page exists/);
    expect(await sh("revoada audit show")).toContain(`shop/data fetch ${path}`);

    const restore = "revoada backup restore latest --namespace shop --as shop-test";
    expect(await sh(restore)).toMatch(
      /made the copy shop-test[^]*port-forward deployment\/db 8080:80[^]*down --volumes/,
    );
    await eventually(async () => expect(await get("shop-test", "db/page")).toBe("old\n"));
    const live = await addressOf("shop");
    const copy = await addressOf("shop-test");
    expect(await get("shop", "192.0.2.11:9000 192.0.2.11:8080/page db/page")).toBe("outside\nnew\nnew\n");
    const closed = [get("shop-test", "192.0.2.11:9000"), get("shop-test", `${live}/page`), get("shop", `${copy}/page`)];
    expect(await Promise.all(closed)).toEqual(["closed\n", "closed\n", "closed\n"]);
    expect(await sh("revoada apps")).toMatch(/^shop +- +running +\d[^]*^shop-test +- +running, muted/m);
    expect(await sh("revoada compose -p shop-test ps")).not.toContain("8080");
    expect(await sh("revoada compose -p shop-test up --fresh", 2)).toMatch(/shop-test is a copy of shop/);
    expect(await sh("revoada network-policy pause", 1)).toMatch(/the copy shop-test/);

    await sh("revoada compose -p shop-test exec -T db rm /data/page");
    expect(await sh(restore, 1)).toMatch(/earlier copy/);
    expect(
      await sh(`${restore} --replace --yes; revoada compose -p shop-test cp db:/data/page again; cat again`),
    ).toMatch(/\nold\n$/);

    await sh("revoada compose up; revoada compose -p shop-test down --volumes --yes");
    const remains = `ls ${machine.dataDirectory}/pods/volumes/claims; k get namespaces,persistentvolumes`;
    await eventually(async () => expect(await sh(remains)).not.toContain("shop-test"));
    expect([await pods(), await get("shop", "db/page")]).toEqual([before, "new\n"]);
  }, 240_000);
});
