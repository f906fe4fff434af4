import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { buildImage } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import { machine, obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";

const hasRestic = spawnSync("restic", ["version"]).status === 0;

describe.skipIf(obstacle !== undefined || !hasRestic)("with containerd and restic", () => {
  sharesComposeMachine();

  test("the restore of a namespace brings back an imported image that is on no node, and was pruned", async () => {
    const { sh, write } = project("shop");
    const image = "revoada.internal/shop:stable";
    const publish = async (version: string) => {
      const populate = (root: string) => writeFileSync(join(root, "version"), version);
      buildImage(join(machine.directory, "shop", `${version}.tar`), { name: image, config: {}, populate });
      await sh(`revoada image import ${version}.tar; revoada compose up --pull always`);
    };
    const version = () => sh("revoada compose exec -T web cat /version");
    write({ web: server(":", { image }) });
    await publish("good");
    await sh(`echo secret >~/password; revoada backup configure -r ~/backups --password-file ~/password
      revoada backup create`);
    await publish("bad");
    expect(await version()).toBe("bad");
    const prune = async () => /shop@(sha256:\w+)/.exec(await sh("revoada image prune --older-than 1s --yes"))![1];
    const digest = await eventually(prune);
    const ctr = "ctr --namespace k8s.io images";
    await sh(`${ctr} remove --sync $(${ctr} list | awk '$3 == "${digest}" { print $1 }')`);
    expect(await sh(`${ctr} list; revoada image ls -o json`)).not.toContain(digest);

    const restore = "revoada backup restore latest --namespace shop --replace --yes";
    expect(await sh(`${restore} --dry-run`)).toMatch(/the deleted image revoada.internal\/shop@\S+ comes back/);
    await sh(restore);
    expect(await version()).toBe("good");
  }, 180_000);
});
