import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { buildImage } from "@revoada/harness/machines";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { describe, expect, test } from "vitest";
import { job, machine, obstacle, project, registry, server, sharesComposeMachine } from "./compose-machine.ts";

const lacksPools = (await whyNoStandbyVolumes()) !== undefined;
const top = { volumes: { rows: {} } };

describe.skipIf(obstacle !== undefined || lacksPools)("the history of a Compose project", { concurrent: true }, () => {
  sharesComposeMachine();

  test("undoes a bad update under the same tag with the registry off, and is undone itself", async () => {
    const { sh, write } = project("shop");
    const push = (version: number): void =>
      buildImage(join(machine.directory, "store.tar"), {
        name: "store",
        config: { Env: ["PATH=/bin", `VERSION=${version}`] },
      });
    const script = "[ $$VERSION = 1 ] || rm -f /data/orders; echo $$VERSION >/data/version; httpd -h /data";
    const visit = (file: string) => sh(`curl -s -o - -w '%{http_code}' http://192.0.2.11:8081/${file} | tail -c 12`);
    push(1);
    write({ web: server(script, { image: `${registry}/store`, ports: ["8081:80"], volumes: ["rows:/data"] }) }, top);
    const auths = { [registry]: { auth: btoa("anna:secret") } };
    await sh(`mkdir docker; echo '${JSON.stringify({ auths })}' >docker/config.json`);
    await sh("revoada compose up --store-login; revoada compose exec -T web sh -c 'echo paid >/data/orders'");
    expect(await sh("revoada compose up --pull always")).not.toContain("took point");
    push(2);
    const [, point] = /took point (\d+)/.exec(await sh("revoada compose up --pull always")) ?? [];
    await sh("rm ../store.tar");
    expect(await visit("orders")).toMatch(/404$/);
    expect(await sh("revoada compose history")).toMatch(/before an update .* web: new image/);

    expect(await sh("revoada compose rollback", 1)).toMatch(/are set aside[^]*service web[^]*add --yes/);
    expect(await sh("cd /; revoada compose -p shop rollback --yes")).toContain(
      `shop is back as of point ${point}\nweb: http:`,
    );
    expect([await visit("orders"), await visit("version")]).toEqual(["paid\n200", "1\n200"]);
    await sh("revoada compose exec -T web sh -c 'echo later >>/data/orders'");
    expect(await sh("revoada compose rollback")).toMatch(/was already done[^]*is back as of point \d+\n/);
    expect(await sh("revoada compose exec -T web cat /data/orders")).toBe("paid\nlater\n");

    expect(await sh("revoada compose up"), "without a pull, it keeps the version").toContain("web: running, unchanged");

    await sh("revoada compose rollback --undo --yes");
    expect(await visit("version")).toBe("2\n200");
    expect(await sh("revoada compose up"), "the files are those of that time").toContain("web: running, unchanged");

    await sh("k set env deployment/web EDITED=yes; k rollout status deployment/web");
    expect(await sh("revoada compose rollback --undo")).toMatch(/already done[^]*point \d+, except for service web\n/);
    await sh("k delete deployment/web");
    expect(await sh("revoada compose rollback --undo || true")).toContain("without --again: service web");
    await sh("revoada compose down -vy");
  });

  test("takes a user of one namespace back from a failed migration, and lets up import again", async () => {
    const { sh, start, write } = project("team");
    const anna = "KUBECONFIG=anna revoada compose";
    const storageClass = {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: "kept" },
      provisioner: "revoada.dev/standby",
      volumeBindingMode: "WaitForFirstConsumer",
      parameters: { copies: "0" },
    };
    await sh(`k create namespace team; k create rolebinding anna --clusterrole edit --user anna
      revoada kubeconfig --user anna >anna; echo '${JSON.stringify(storageClass)}' | k create -f -
      mkdir more; echo local >more/file`);
    write({ web: server(":", { volumes: ["rows:/data"] }) }, top);
    await sh(`${anna} up --storage-class kept --size 32Mi; ${anna} exec -T web sh -c 'echo old >/data/schema'`);
    const update = (script: string): void => {
      const migrate = job(script, { volumes: ["rows:/data"] });
      const waits = { migrate: { condition: "service_completed_successfully" } };
      write({ migrate, web: server(":", { volumes: ["rows:/data", "./more:/more"], depends_on: waits }) }, top);
    };
    update("echo half >/data/schema; exit 1");
    const advice = /revoada compose rollback --to \d+/;
    const [command] = advice.exec(await sh(`${anna} up`, 1)) ?? [];
    expect(advice.exec(await sh(`${anna} up`, 1))?.[0]).toBe(command);

    const killed = start(`exec env ${anna} rollback --yes & echo $! >pid; wait`);
    await eventually(() => expect(killed.output).toContain("rollback: "));
    await sh("kill -9 $(cat pid)");
    expect(await sh(`${anna} rollback --yes`)).toMatch(/(took over from|already done)[^]*is back as of/);
    expect(await sh(`${anna} ps -a --services; ${anna} exec -T web cat /data/schema`)).toBe("web\nold\n");
    expect(await sh(`${anna} -p shop history`, 1)).toContain("KUBERNETES_FORBIDDEN");

    update("echo new >/data/schema");
    expect(await sh(`${anna} up`)).toContain("is imported again");
    expect(await sh(`${anna} exec -T web cat /data/schema /more/file`)).toBe("new\nlocal\n");
    await sh(`${anna} down -vy`);
  });

  test("lets the commands for its claim name an up that waits, and end it only when they are told to", async () => {
    const { sh, start, write } = project("stuck");
    const version = (check: string): void => {
      const db = server(":", {
        volumes: ["rows:/data"],
        healthcheck: { test: check, interval: "1s", start_period: "5m" },
      });
      const waits = { db: { condition: "service_healthy" } };
      write(
        { db, web: server(`${check} || echo ruined >/data/note`, { volumes: ["rows:/data"], depends_on: waits }) },
        top,
      );
    };
    version("true");
    await sh("revoada compose up; revoada compose exec -T web sh -c 'echo kept >/data/note'");
    version("test -e /data/healthy");
    const up = start("revoada compose up");
    await eventually(() => expect(up.output).toContain("waiting for db"));
    const rollback = "revoada volume rollback stuck/data --yes --no-wait";
    for (const command of [rollback, "revoada volume convert stuck/data --class compose", "revoada compose stop"])
      expect(await sh(command, 6)).toMatch(/compose up \(started by \S+@\S+ at .*--take-over/);
    expect(await sh(`${rollback} --take-over`)).toContain("this ends compose up");
    expect([await up.code, up.output]).toEqual([6, expect.stringContaining("has taken over the project stuck")]);
    await sh("revoada compose rollback --yes");
    expect(await sh("revoada compose exec -T web cat /data/note; k get leases -o name")).toBe("kept\n");
    await sh("revoada compose down -vy");
  });

  test("shows a file as it was, also while the app is down, and never the live one instead", async () => {
    const { sh, write } = project("notes");
    write({ web: server(":", { volumes: ["rows:/data"] }) }, top);
    const fill = "cd /data; echo first >note; ln -s note near; ln -s /etc out; ln -s .. up";
    await sh(`revoada compose up --max-loss 1m --size 32Mi; revoada compose exec -T web sh -c '${fill}'`);
    write({ web: server("echo second >/data/note", { volumes: ["rows:/data"] }) }, top);
    const [, point] = /took point (\d+)/.exec(await sh("revoada compose stop; revoada compose up")) ?? [];
    const at = `revoada compose -p notes cp --at ${point}`;
    await sh(`${at} -L web:/data/near old`);
    expect(await sh("cat old; revoada compose exec -T web cat /data/note")).toBe("first\nsecond\n");
    for (const path of ["out/passwd", "up/"]) expect(await sh(`${at} web:/data/${path} x`, 1)).toContain("leads out");
    expect(await sh(`${at} old web:/data/note`, 2)).toContain("read-only");

    const viewer = (name: string, asked: string, readOnly: boolean) => ({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, annotations: { "revoada.dev/history-point": asked } },
      spec: {
        containers: [{ name, ...job("true"), volumeMounts: [{ name: "data", mountPath: "/data" }] }],
        volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data", readOnly } }],
      },
    });
    const items = [viewer("writer", `${point}`, false), viewer("unknown", "999", true)];
    await sh(`echo '${JSON.stringify({ apiVersion: "v1", kind: "List", items })}' | k create -f -`);
    await eventually(async () =>
      expect(await sh("k get pods unknown writer -o yaml")).toMatch(/no point 999[^]*readOnly: true/),
    );

    await sh("k delete pod writer unknown; revoada compose down; rm compose.yaml");
    expect(await sh(`revoada compose -p notes files --at ${point} web:/data`)).toMatch(
      /^link .* near\nfile +6 B .* note$/m,
    );
    expect(await sh("revoada compose -p notes rollback --yes")).toContain(
      "all services are stopped, so they are started",
    );
    expect(await sh("revoada compose -p notes exec -T web cat /data/note")).toBe("first\n");
    await sh("revoada compose -p notes down -vy");
  });

  test("is offered for a local claim, and begins with its conversion", async () => {
    const { sh, write } = project("plain");
    write({ web: server(":", { volumes: ["rows:/data"] }) }, top);
    await sh("revoada compose up --storage-class local-path");
    expect(await sh("revoada compose rollback", 1)).toMatch(/backup list.*--storage-class none/);
    await sh("revoada compose up --storage-class none");
    expect(await sh("revoada compose up --force-recreate")).toContain("took point");
    await sh("revoada compose down -vy");
  });
});
