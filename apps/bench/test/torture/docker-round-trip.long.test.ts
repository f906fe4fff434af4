/** Gitea, PostgreSQL and Redis move from a real Docker into a cluster, back, and in again. */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathOf } from "@revoada/harness";
import { buildImage, Machine } from "@revoada/harness/machines";
import { expect, onTestFinished, test } from "vitest";
import { GiteaClient, giteaUser } from "../../src/apps/gitea-client.ts";
import { gitea, postgres, redis } from "../../src/apps/images.ts";
import { missing } from "../../src/chaos/host.ts";
import { dockerAddress, startDocker, whyNoDocker } from "../../src/docker/dockerd.ts";
import { Cluster } from "../../src/volumes/cluster.ts";

const absent = ["docker", "git", "gitea", "redis-server"].find((name) => pathOf(name) === "");
const obstacle = whyNoDocker() ?? missing("postgres") ?? (absent && `needs ${absent}`);
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the round trip of Gitea ${obstacle}\n`);

const uploadsPerStay = 10;

/** One node, and a machine with Docker and the project, on which the user works. */
async function startMachines(directory: string, stack: AsyncDisposableStack) {
  const cluster = stack.use(new Cluster(directory, { hasContainers: true, servesKubernetes: true }));
  const machine = stack.use(new Machine(join(directory, "docker")));
  const [node] = cluster.servers;
  await cluster.hub.start();
  await node.boot("--bootstrap", "--topology", "solo", "--strategy", "solo");
  await cluster.hub.boot(machine, { address: dockerAddress });
  const docker = await startDocker(machine);
  for (const recipe of [gitea(1), postgres, redis]) {
    const archive = join(directory, "image.tar");
    buildImage(archive, { ...recipe, name: `docker.io/${recipe.name}` });
    await Promise.all([docker.loadImage(archive), node.importImage(archive)]);
  }
  const project = join(machine.directory, "git");
  mkdirSync(project);
  copyFileSync(join(import.meta.dirname, "../../src/apps/compose.yaml"), join(project, "compose.yaml"));
  writeFileSync(join(project, ".env"), "DATABASE_PASSWORD=secret\n");
  writeFileSync(
    join(machine.directory, "kubeconfig"),
    await cluster.until("the API", () => node.revoada("kubeconfig")),
  );
  const prelude = `cd ${project}; export DOCKER_HOST=${docker.host} KUBECONFIG=~/kubeconfig; set -o pipefail
    revoada() { ${node.program.join(" ")} "$@"; }`;
  const sh = (script: string) => machine.run("bash", "-ec", `${prelude}\n(${script}) </dev/null 2>&1 | tee >(cat >&2)`);
  return { cluster, node, sh };
}

test.skipIf(obstacle !== undefined)("Gitea keeps every upload through each move", { timeout: 900_000 }, async () => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-trip-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  await using stack = new AsyncDisposableStack();
  const { cluster, node, sh } = await startMachines(directory, stack);
  const answers = (compose: string, address: string) =>
    cluster
      .until("Gitea", () => cluster.hub.run("curl", "-fsSm5", `http://${address}:3000/api/healthz`), 60_000)
      .catch(async (cause: unknown) => {
        throw new Error(await sh(`${compose} ps -a; ${compose} logs --tail 15`), { cause });
      });

  await sh("docker-compose up -d");
  await answers("docker-compose", dockerAddress);
  const created = await sh(`docker-compose exec -T web gitea --config /etc/gitea/app.ini admin user create \
    --username ${giteaUser} --email a@example.org --random-password --must-change-password=false --access-token`);
  const client = new GiteaClient(cluster.hub, /\b[\da-f]{40}\b/.exec(created)?.[0] ?? "");

  /** Reads all earlier uploads, each with its bytes, and the count in the volume of Redis's image. Then adds to both. */
  const stay = async (compose: string, address: string): Promise<void> => {
    client.origin = `http://${address}:3000`;
    await answers(compose, address);
    expect([...(await client.verify())].toSorted()).toEqual(client.uploads.map(({ id }) => id).toSorted());
    const stays = await sh(`${compose} exec -T cache redis-cli incr stays`);
    expect(Number(stays)).toBe(client.uploads.length / uploadsPerStay + 1);
    for (let count = 0; count < uploadsPerStay; count += 1) expect((await client.upload()).failure).toBeUndefined();
  };

  await stay("docker-compose", dockerAddress);
  await expect(sh("revoada compose up")).rejects.toThrow("still runs the app");
  await sh("docker-compose stop; revoada compose up");
  await stay("revoada compose", node.address);

  await sh("revoada compose export ../out; revoada compose down");
  await sh("docker-compose down; sh ../out/to-docker.sh; docker-compose up -d");
  await stay("docker-compose", dockerAddress);

  await expect(sh("docker-compose stop; revoada compose up")).rejects.toThrow("revoada compose down --purge");
  await sh("revoada compose down --purge --yes; revoada compose up");
  await stay("revoada compose", node.address);
});
