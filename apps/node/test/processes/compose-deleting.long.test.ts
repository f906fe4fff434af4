import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { describe, expect, test } from "vitest";
import { machine, obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";

const noPools = await whyNoStandbyVolumes();
const wayBack = (output: string): string => /revoada compose -p \S+ undelete \w+/.exec(output)?.[0] ?? output;

describe.skipIf(obstacle !== undefined)("revoada compose down --volumes", { concurrent: true }, () => {
  sharesComposeMachine();

  test.for([
    ["local", "--storage-class local-path"],
    ["standby", ""],
  ])(
    "on a %s claim keeps bind mounts, can be undone, and is final after a week",
    async ([name = "", flags], { skip }) => {
      if (flags === "" && noPools !== undefined) skip(noPools);
      const { sh, write } = project(name);
      const inside = (script: string) => sh(`revoada compose exec -T web sh -c '${script}'`);
      const files = () => inside("find /photos /cache /scratch -type f | sort | xargs");
      const onDisk = (file: string) =>
        sh(`find ${machine.dataDirectory} -name ${name}-${file} -not -path '*/copies/*' -path '*/.revoada-deleted/*'`);
      write(
        { web: server(":", { volumes: ["./photos:/photos", "cache:/cache", "/scratch"] }) },
        { volumes: { cache: {} } },
      );
      await sh(`mkdir photos; echo >photos/old; revoada compose up ${flags}`);
      await inside(`touch /photos/new /cache/${name}-first /scratch/first`);

      expect(await sh("revoada compose down -v", 1)).toMatch(/the volume cache: NO BACKUP\n[^]*--yes/);
      const first = await sh("revoada compose down -v --yes");
      expect(first).toMatch(/Deleted: cache, web\/scratch\nKept: .\/photos \(a bind mount\), the settings\n/);
      await sh("revoada compose up");
      expect(await files(), "lost write").toBe("/photos/new /photos/old\n");

      await inside(`touch /cache/${name}-second`);
      expect(await sh(wayBack(first), 1)).toMatch(/the present files of cache[^]*--yes/);
      await sh(`${wayBack(first)} --yes; revoada compose up`);
      expect(await files(), "lost write").toBe(`/cache/${name}-first /photos/new /photos/old /scratch/first\n`);
      expect(await sh(wayBack(first), 4)).toMatch(/has no deletion \w+\. It has: \w+ \(cache; kept until/);

      expect(await onDisk("second")).not.toBe("");
      await sh(
        "k annotate job --all --overwrite revoada.dev/resume-after-seconds=1; k wait --for=delete job --all --timeout=90s",
      );
      expect(await onDisk("second")).toBe("");
      expect(await files(), "lost write").toContain(`/cache/${name}-first`);
    },
  );

  test("of a service keeps what others mount, and discard and --purge free the room at once", async () => {
    const { sh, write, pods } = project("parts");
    const onDisk = () =>
      sh(
        `find ${machine.dataDirectory}/pods/volumes/claims/parts_* ${machine.dataDirectory}/standby/pools/*/live-* -type f -name '[ab]' -printf '%f\\n' 2>/dev/null | sort | xargs`,
      );
    const web = server("touch /own/a /shared/b", { volumes: ["own:/own", "shared:/shared"] });
    write({ web, db: server(":", { volumes: ["shared:/shared"] }) }, { volumes: { own: {}, shared: {} } });
    await sh("revoada compose up");
    const { db } = await pods();
    const output = await sh("revoada compose down web --volumes --yes");
    expect(output).toMatch(/removed web. Deleted: own\nKept: shared \(db mounts it\)/);
    expect(await pods()).toEqual({ db });
    expect(await sh(wayBack(output))).toContain("brought back own");
    await sh("revoada compose down web --volumes --yes");
    expect(await sh("revoada compose discard", 1)).toMatch(/the deleted own .*NO BACKUP[^]*--yes/);
    expect(await onDisk()).toBe("a b\n");
    await sh("revoada compose discard --yes");
    expect(await onDisk()).toBe("b\n");

    await sh("revoada compose down --volumes --yes");
    expect(await sh("revoada compose down --purge", 1)).toMatch(/the claim data: NO BACKUP[^]*--yes/);
    await sh("revoada compose down --purge --yes");
    expect(await sh("k get pvc,jobs -o name; revoada compose ls --all -q | grep parts || true")).toBe("");
  });
});
