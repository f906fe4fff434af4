import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, pathOf, program } from "@revoada/harness";
import { buildImage, whyNoContainers } from "@revoada/harness/machines";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { nodesOfStandby, type PersistentVolume } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { ContainerCluster } from "./container-cluster.ts";
import { sharesCluster } from "./shared-cluster.ts";

const hasCompose = pathOf("docker-compose") !== "";
const obstacle =
  whyNoContainers() ?? (await whyNoStandbyVolumes()) ?? (hasCompose ? undefined : "needs docker-compose");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: images from peers ${obstacle}\n`);

const names = ["a", "b", "c"] as const;
const registry = "127.0.0.1:5000";
const login = "anna:secret";

let cluster: ContainerCluster;

function sh(script: string): Promise<string> {
  const { a, directory } = cluster;
  const prelude = `cd ${directory}/shop; revoada() { ${program.join(" ")} "$@"; }`;
  const variables = [`REVOADA_DATA_DIR=${a.dataDirectory}`, `DOCKER_CONFIG=${directory}/shop`];
  return a.run("env", ...variables, "sh", "-ec", `${prelude}\n${script}`);
}

describe.skipIf(obstacle !== undefined)("with a private registry that is not mirrored", () => {
  sharesCluster({
    start: async () => {
      cluster = new ContainerCluster();
      await cluster.start("--face", "kubernetes");
      const serve = [process.execPath, join(import.meta.dirname, "programs/private-registry.ts"), cluster.directory];
      for (const name of names) await cluster[name].startService("registry", [...serve, "5000", login]);
    },
    logs: () => cluster.nodeLogs(),
    stop: () => cluster[Symbol.asyncDispose](),
  });

  test("a node that gets a volume while the registry is off runs the app, and rolls it back to an older image", async () => {
    const folder = join(cluster.directory, "shop");
    const push = (version: number): void =>
      buildImage(join(cluster.directory, "store.tar"), {
        name: "store",
        populate: (root) => writeFileSync(join(root, "version"), String(version)),
      });
    const command = ["sh", "-c", "trap exit TERM; sleep 3600 & wait"];
    const web = { image: `${registry}/store`, command, restart: "always", volumes: ["rows:/data"] };
    mkdirSync(folder);
    writeFileSync(join(folder, "compose.yaml"), stringify({ services: { web }, volumes: { rows: {} } }));
    writeFileSync(join(folder, "config.json"), JSON.stringify({ auths: { [registry]: { auth: btoa(login) } } }));
    push(1);
    await sh("revoada compose up --store-login --max-loss 1m --size 32Mi");
    push(2);
    await sh("revoada compose up --pull always");
    const holders = async () => (await cluster.list<PersistentVolume>("PersistentVolume")).flatMap(nodesOfStandby);
    await eventually(async () => expect(await holders()).toHaveLength(2));
    const former = await holders();
    const third = names.find((name) => !former.includes(name))!;
    for (const name of names) await cluster[name].signalService("registry", "KILL");
    // The first pull of the project may have been made there.
    const ctr = `ctr --address ${cluster[third].socket} --namespace k8s.io images`;
    const ids = `$(${ctr} list | awk '/store/ { print $3 }' | sort -u)`;
    await cluster[third].run(
      "sh",
      "-c",
      `for id in ${ids}; do ${ctr} remove --sync $(${ctr} list | grep $id | cut -d' ' -f1); done`,
    );

    const [claim] = await cluster.list<PersistentVolume>("PersistentVolumeClaim");
    await sh(`revoada volume move shop/${claim!.metadata.name} --to ${third}`);
    const version = () => sh("revoada compose exec -T web cat /version");
    expect(await eventually(version)).toBe("2");
    await sh("revoada compose rollback --yes");
    expect(await version()).toBe("1");
    expect((await holders())[0]).toBe(third);
  }, 240_000);
});
