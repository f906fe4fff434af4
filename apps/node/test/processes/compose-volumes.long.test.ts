/** What a project's data gets without any flag, on one machine. */
import { eventually, program } from "@revoada/harness";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { describe, expect, test } from "vitest";
import { machine, obstacle, project, server, sharesComposeMachine, startDaemon } from "./compose-machine.ts";

const canRun = obstacle === undefined && (await whyNoStandbyVolumes()) === undefined;
const top = { volumes: { rows: {} } };
const stored = { volumes: ["rows:/data"] };
const inWeb = (script: string) => `revoada compose exec -T web sh -ec '${script}'`;
const className = "k get pvc data -o jsonpath={.spec.storageClassName}";
const parameters = `k get pv $(k get pvc data -o jsonpath={.spec.volumeName}) -o jsonpath={.spec.flexVolume.options}`;
const counting = (version: number, more = {}) =>
  server("echo $$VERSION >>/data/starts-$$NAME", { ...stored, environment: { VERSION: version, ...more } });

describe.skipIf(!canRun)("the volume of a Compose project", { timeout: 240_000 }, () => {
  sharesComposeMachine();

  test("stays local for a tenant while the cluster lacks the class", async () => {
    const { sh, write } = project("tenant");
    write({ web: server(":", stored) }, top);
    await sh(`k create namespace tenant; k create rolebinding anna --clusterrole edit --user anna
      revoada kubeconfig --user anna >anna`);
    for (const why of ['"compose" not found', "there is no storageclass compose"])
      expect(await sh("KUBECONFIG=anna revoada compose up")).toMatch(new RegExp(`no copy and no history: .*${why}`));
    expect(await sh(className)).toBe("local-path");
  });

  test("has a history and no limit, is healthy alone, and changes its limit and max-loss while it runs", async () => {
    const { sh, write, pods } = project("plain");
    const reader = server(":", { volumes: ["rows:/data:ro"], scale: 2 });
    write(
      { web: server(":", { volumes: ["rows:/data", "media:/media"] }), reader },
      { volumes: { rows: {}, media: {} } },
    );
    expect(await sh("revoada compose up --volume media:size=1Gi")).toContain("the data is on one machine for now");
    await sh("revoada compose history; revoada health; revoada wait");
    await sh(inWeb("mknod /data/zero c 1 5; head -c 40000000 /data/zero >/data/large"));
    expect(await sh(inWeb("grep /data /proc/mounts"))).not.toContain("nosuid");
    const before = await pods();
    expect(await sh("revoada compose up --size 32Mi", 2)).toMatch(/files take 38.\d MiB.*limit of 32.0 MiB/);
    await sh("revoada compose up --size 1Gi --max-loss 2m");
    await eventually(async () => expect(await sh("revoada health", 1)).toContain("0 of 1 standbys"));
    expect(await sh("revoada compose up --size 64Mi --dry-run")).toContain("a limit of 64Mi");
    await sh("revoada compose up --size 64Mi");
    expect(JSON.parse(await sh(parameters))).toMatchObject({ limit: "64Mi", maxLoss: "120s" });
    await sh("revoada compose up --size none --max-loss none --volume media:size=none");
    expect(await sh(parameters)).not.toMatch(/limit|maxLoss/);
    expect(await pods()).toEqual(before);
    await sh("revoada wait; revoada compose down --purge --yes");
  });

  test("is converted from a local one within one restart, and keeps files that have outgrown their size", async () => {
    const { sh, write } = project("grown");
    const version = (number: number) =>
      write(
        { db: counting(number, { NAME: "db" }), web: { ...counting(number, { NAME: "web" }), depends_on: ["db"] } },
        top,
      );
    version(1);
    await sh(
      `revoada compose up --storage-class local-path --size 16Mi; ${inWeb("head -c 30000000 /dev/zero >/data/large")}`,
    );
    expect(await sh("revoada compose up --storage-class none --dry-run")).toMatch(
      /claim data +convert[^]*service web +restart/,
    );
    expect(await sh("revoada compose up db --storage-class none")).toContain("does not restart web");
    version(2);
    expect(await sh("revoada compose up")).toContain("its size does not apply: its files take 28.");
    expect(await sh(className)).toBe("compose");
    expect(await sh("revoada compose up")).toMatch(/its size does not apply[^]*web: running, unchanged/);
    expect(await sh(inWeb("cat /data/starts-*; wc -c </data/large"))).toBe("1\n2\n1\n2\n30000000\n");
    await sh("revoada compose history; revoada compose down --purge --yes");
  });

  test("whose conversion has failed is not restarted for another attempt, unless that is asked for", async () => {
    const { sh, write, pods } = project("failing");
    write({ web: server(":", stored) }, top);
    const tooDeep = `cd /data; for level in $(seq 25); do mkdir ${"d".repeat(200)}; cd -P d*; done`;
    await sh(`revoada compose up --storage-class local-path; ${inWeb(`(${tooDeep}) || true`)}`);
    expect(await sh("revoada compose up --storage-class none")).toContain("keeps its local volume");
    const before = await pods();
    expect(await sh("revoada compose up")).toMatch(/its last conversion failed.*--force-recreate/);
    expect(await pods()).toEqual(before);
    await sh(`${inWeb("mv /data/d*/d*/d*/d*/d*/d*/d*/d*/d*/d* /data/rest")}; revoada compose up --force-recreate`);
    expect(await sh(className)).toBe("compose");
    await sh("revoada compose down --purge --yes");
  });

  test("of an earlier class of Compose loses the default size, and changes its max-loss without a restart", async () => {
    const { sh, write, pods } = project("earlier");
    write({ web: server(":", stored) }, top);
    const earlier = {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: "compose-standby-60s" },
      provisioner: "revoada.dev/standby",
      parameters: { copies: "1", interval: "10s", maxLoss: "60s" },
    };
    await sh(
      `echo '${JSON.stringify(earlier)}' | k apply -f -; revoada compose up --storage-class compose-standby-60s`,
    );
    const before = await pods();
    await sh("revoada compose up --storage-class none --max-loss 5m");
    expect(JSON.parse(await sh(parameters))).toMatchObject({ adjustable: "true", maxLoss: "300s" });
    expect(await sh("revoada volume ls")).toMatch(/^earlier\/data .* no limit/m);
    expect(await pods()).toEqual(before);
    await sh("revoada compose down --purge --yes");
  });

  test("is converted although the command and then the daemon are killed", async () => {
    const { sh, start, write } = project("killed");
    write({ web: server(":", stored) }, top);
    await sh(`revoada compose up --storage-class local-path; ${inWeb("echo kept >/data/note")}`);
    const up = start("echo $$ >pid; exec revoada compose up --storage-class none");
    await eventually(() => expect(up.output).toContain("moving its files"));
    await sh("kill -9 $(cat pid)");
    await machine.signalService("revoada", "KILL");
    await startDaemon(program);
    await eventually(async () => expect(await sh(`${className} || true`)).toBe("compose"), { withinMs: 90_000 });
    await sh("revoada compose up --take-over");
    expect(await sh(inWeb("cat /data/note"))).toBe("kept\n");
    await sh("revoada compose down --purge --yes");
  });
});
