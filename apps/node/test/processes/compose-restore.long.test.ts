import { spawnSync } from "node:child_process";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { describe, expect, test } from "vitest";
import { job, obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";

const hasRestic = spawnSync("restic", ["version"]).status === 0;
const canRun = obstacle === undefined && hasRestic && (await whyNoStandbyVolumes()) === undefined;

const stored = { volumes: ["store:/store"] };
const top = { volumes: { store: {} } };
const backUp =
  "echo example >password; chmod 600 password; revoada backup configure -r $PWD/backups --password-file password; revoada backup create";
const inWeb = (script: string) => `revoada compose exec -T web sh -c '${script}'`;

describe.skipIf(!canRun)("the restore of a Compose project", { timeout: 300_000 }, () => {
  sharesComposeMachine();

  test("after a failed migration leaves nothing of the later version", async () => {
    const { sh, write } = project("migrated");
    const web = server(":", { ...stored, depends_on: { migrate: { condition: "service_completed_successfully" } } });
    write({ migrate: job("true", stored), web }, top);
    await sh(`revoada compose up; ${backUp}`);
    write({ migrate: job("exit 3", stored), web, worker: server("touch /store/later", stored) }, top);
    await sh("revoada compose up", 1);
    const restore = "revoada backup restore latest --namespace migrated --replace --yes";
    expect(await sh(`${restore} --dry-run`)).toContain("removed: deployment/worker");
    await sh(`${restore}; ${inWeb("test ! -e /store/later")}`);
    expect(await sh("revoada compose ps")).not.toMatch(/worker|code 3/);
    await sh("revoada compose down --purge --yes");
  });

  test("says that no app runs after down, and names the backup from before a deletion", async () => {
    const { sh, write } = project("deleted");
    write({ web: server(":", stored) }, top);
    await sh(`revoada compose up; ${inWeb("echo kept >/store/row")}; revoada compose down; ${backUp}`);
    const restore = (id: string) => `revoada backup restore ${id} --namespace deleted --replace --yes`;
    expect(await sh(restore("latest"))).toMatch(/^the data of namespace deleted is back[^]*^no app runs there/m);
    await sh("revoada compose down --purge --yes; revoada backup create");
    const refusal = await sh(restore("latest"), 4);
    const [, id] = /no program and no claim in namespace deleted; backup (\w+) has its data/.exec(refusal) ?? [];
    expect(await sh(`${restore(id ?? refusal)}; revoada compose up; ${inWeb("cat /store/row")}`)).toContain("kept");
    await sh("revoada compose down --purge --yes");
  });

  test("brings back the paths of the machine, also of a project that was down, and keeps what is left out", async () => {
    const { sh, write, pods } = project("paths");
    const root = (await sh("mktemp -d")).trim();
    await sh(`mkdir ${root}/media; truncate -s 11G ${root}/media/film; echo first >${root}/acme.json`);
    const mounts = ["config", "media", "acme.json"].map((name) => `${root}/${name}:/${name}`);
    const pooled = { ...top, "x-revoada": { size: "32Mi", history: true } };
    write({ web: server(":", { volumes: [...stored.volumes, ...mounts] }) }, pooled);
    expect(await sh("revoada compose up", 2)).toContain(`--volume ${root}/media:backup=false`);
    await sh(`revoada compose up --volume ${root}/media:backup=false`);
    const before = await pods();
    await sh("revoada compose up --volume store:backup-exclude=cache");
    expect(await pods()).toEqual(before);
    const files = "/config/notes /acme.json /store/row /store/cache/entry";
    const writeAll = (text: string) =>
      inWeb(`mkdir -p /store/cache; for file in ${files}; do echo ${text} >$file; done`);
    expect(await sh(`${writeAll("first")}; ${backUp}`)).toMatch(/config .* frozen for/);
    expect(await sh(`revoada backup fetch latest --path ${root}/config notes -`)).toBe("first\n");
    expect(await sh(`revoada backup files latest --path ${root}/acme.json`)).toContain("acme.json");

    const restore = "revoada backup restore latest";
    expect(await sh(`${writeAll("second")}; ${restore} --namespace paths`, 1)).toContain(`${root}/config on`);
    const discard = /revoada volume discard --pool \S+/.exec(await sh(`${restore} --namespace paths --replace --yes`));
    expect(await sh(inWeb(`cat ${files}`))).toBe("first\nfirst\nfirst\nsecond\n");
    expect(await sh(`cat ${root}/config.before-restore-*/notes`), "lost write").toBe("second\n");
    const awaited = /config; goes in 7 days, once a whole backup has all files/;
    expect(await sh("revoada df")).toMatch(awaited);
    expect(await sh("revoada backup create >/dev/null; revoada df")).toMatch(/config; goes in 7 days\n/);
    await expect
      .poll(() => sh("revoada volume ls"))
      .toMatch(/MiB on .* replaced of paths\/data .*, once a whole backup/);

    await sh(
      `${writeAll("third")}; revoada compose down; revoada backup create; revoada compose up; ${writeAll("last")}`,
    );
    expect(await sh(`${restore} --path ${root}/config --replace`, 1)).toMatch(/config: last backup[^]*--yes/);
    await sh(`${restore} --path ${root}/config --replace --yes`);
    expect(await sh(inWeb("cat /config/notes /acme.json"))).toBe("third\nlast\n");

    const plan = await sh("revoada leave --dry-run || true");
    expect(plan).toMatch(/config: last backup[^]*media: NO BACKUP/);
    expect(plan).toContain("but NO BACKUP of volumes/store/cache");
    expect(await sh("revoada backup configure --keep-last 1 --keep-daily 0", 1)).toMatch(
      /deletes:\n {2}backup [^]*--yes/,
    );
    expect(await sh("revoada compose down --volumes --yes")).toMatch(/store: last backup .*, but NO BACKUP of cache\n/);
    const held = await sh("revoada backup create >/dev/null; revoada backup files latest --claim paths/data -R");
    expect(held).toMatch(/\.revoada-deleted.*store\/row/);
    expect(held).not.toContain("entry");
    await sh(`revoada compose down --purge --yes; ${discard?.[0]} --yes`);
    await sh(`revoada backup configure --remove; rm -r ${root}`);
  });

  test("is refused while the app runs if it exceeds its limit, and up follows the size and class that it gets", async () => {
    const { sh, write, pods } = project("sized");
    write({ web: server(":", stored) }, { ...top, "x-revoada": { size: "100Ti", "max-loss": "1m" } });
    await sh(`revoada compose up; ${inWeb("head -c 40000000 /dev/zero >/store/big")}; ${backUp}`);
    const before = await pods();
    const restore = "revoada backup restore latest --namespace sized --replace --yes";
    expect(await sh("revoada backup verify")).not.toContain("would be refused");
    for (const flags of ["--dry-run", ""])
      expect(await sh(`${restore} --size 16Mi ${flags}`, 1)).toContain("It fits with --size sized/data=48Mi");
    expect(await pods()).toEqual(before);
    // As on a new cluster.
    await sh("revoada compose down --purge --yes; k delete storageclass compose");
    expect(await sh(restore)).not.toContain("not restored");
    expect(await sh("k get storageclass compose; revoada volume ls")).toMatch(/sized\/data +standby .* 100.0 TiB/);
    for (const [flags, line] of [
      ["--size data=none", /sized\/data +standby .* no limit/],
      ["--claim data --class local-path", /sized\/data +local/],
    ] as const) {
      await sh(`${inWeb("rm /store/big")}; ${restore} ${flags}; revoada compose up; ${inWeb("test -s /store/big")}`);
      expect(await sh("revoada volume ls")).toMatch(line);
      expect(await sh("revoada health || true")).not.toMatch(/sized\/data.*only copy/);
    }
  });
});
