import { execFileSync } from "node:child_process";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { pathOf } from "@revoada/harness";
import { buildImage, type Machine } from "@revoada/harness/machines";
import { dockerAddress, startDocker, whyNoDocker } from "../../../src/docker/dockerd.ts";
import { type StandbyCluster, whyNoStandbys } from "../../../src/standby/cluster.ts";

/** Runs `compose` with these words and variables on the project, and resolves with its output. */
export type Compose = (words: string, variables?: string) => Promise<string>;

export function whyNoComparison(): string | undefined {
  return pathOf("arping") === "" ? "needs arping" : (whyNoDocker() ?? whyNoStandbys());
}

const imageScript = `install -m 755 "$0" probe.sh
  echo git:x:1000:1001::/var/git:/bin/sh >>etc/passwd
  printf 'git:x:1001:\\nstaff:x:50:\\nextra:x:60:git\\n' >>etc/group
  mkdir -p srv/data/deep shared state
  touch srv/data/deep/key shared/order state/seed
  ln -s /etc/passwd srv/data/users; ln -s /srv/data srv/link
  chown -hR 1000:50 srv/data state; chmod 2750 srv/data; chmod 600 srv/data/deep/key; chmod 666 shared/order`;

export function buildProbeImage(archive: string): void {
  buildImage(archive, {
    name: "revoada.internal/probe:1",
    config: {
      Entrypoint: ["/probe.sh"],
      Cmd: ["default"],
      Volumes: { "/state": {} },
      Healthcheck: { Test: ["CMD-SHELL", "test -e /tmp/up -a -d /proc/$$"], Interval: 1e9, StartPeriod: 120e9 },
    },
    populate: (cwd) => execFileSync("sh", ["-ec", imageScript, join(import.meta.dirname, "probe.sh")], { cwd }),
  });
}

/** Adds the files whose owners and modes a repository cannot hold. */
function copyProject({ directory }: Machine, name = "project"): string {
  const cwd = join(directory, name);
  cpSync(join(import.meta.dirname, "project"), cwd, { recursive: true });
  const script = `echo true >hook.sh; chmod 755 hook.sh
    mkdir data; head -c 2000000 /dev/zero >data/old.db; chown -R 1000:50 data; chmod 750 data; chmod 640 data/old.db`;
  execFileSync("sh", ["-ec", script], { cwd });
  return cwd;
}

/** Starts dockerd on a further machine of the cluster's hub. */
export async function prepareDocker(machine: Machine, cluster: StandbyCluster, archive: string): Promise<Compose> {
  await cluster.hub.boot(machine, { address: dockerAddress });
  const dockerd = await startDocker(machine);
  await dockerd.loadImage(archive);
  const project = copyProject(machine);
  return (words, variables = "") =>
    machine.run(
      "sh",
      "-ec",
      `cd ${project}; ${variables} DOCKER_HOST=${dockerd.host} docker-compose ${words} </dev/null`,
    );
}

/** Prepares a started cluster. */
export async function prepareRevoada(cluster: StandbyCluster, archive: string): Promise<Compose> {
  await Promise.all(cluster.servers.map((server) => server.importImage(archive)));
  await cluster.servers[0].revoada("address", "set", "--pool", "192.0.2.100-192.0.2.110");
  await cluster.until("the API", () => cluster.onWorkstation("kubectl get serviceaccount default"));
  // Two projects cannot share ./data.
  const shop = copyProject(cluster.hub, "shop");
  const other = copyProject(cluster.hub, "other");
  return (words, variables = "") =>
    cluster.onWorkstation(
      `cd ${words.startsWith("-p other ") ? other : shop}; set -o pipefail; ${variables} revoada compose ${words} </dev/null 2>&1 | tee >(cat >&2)`,
    );
}
