/** A real dockerd on a machine of namespaces. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { whyMissing } from "@revoada/harness";
import { cgroupOf, type Machine, ownerOf, whyNoContainers } from "@revoada/harness/machines";

/** The address of the machine with Docker beside a cluster. */
export const dockerAddress = "192.0.2.20";

/** A running dockerd. It ends with its machine. */
export interface Dockerd {
  /** Of its API. Every machine sees this path. */
  readonly socket: string;
  /** The value of `DOCKER_HOST`. */
  readonly host: string;
  /** Loads an archive that `buildImage` has written. */
  loadImage(archive: string): Promise<void>;
}

/** Why {@link startDocker} cannot run on this host; undefined if it can. */
export function whyNoDocker(): string | undefined {
  return whyMissing("dockerd", "docker-compose", "iptables", "curl") ?? whyNoContainers();
}

/** Starts containerd and dockerd on a machine that is on. `moreSettings` go into `daemon.json`. */
export async function startDocker(machine: Machine, moreSettings: object = {}): Promise<Dockerd> {
  const { directory, runtimeDirectory } = machine;
  await machine.startContainerd();
  mkdirSync(runtimeDirectory, { recursive: true });
  const socket = join(directory, "docker.sock");
  const host = `unix://${socket}`;
  const settings = {
    hosts: [host],
    containerd: machine.socket,
    dns: ["127.0.0.1"],
    "data-root": join(directory, "docker"),
    "exec-opts": ["native.cgroupdriver=cgroupfs"],
    // The machine removes this cgroup.
    "cgroup-parent": cgroupOf(ownerOf(runtimeDirectory)),
    // Otherwise Docker 20 writes it to the host's /etc.
    "deprecated-key-path": join(directory, "key.json"),
    ...moreSettings,
  };
  writeFileSync(join(directory, "daemon.json"), JSON.stringify(settings));
  await machine.startService("dockerd", ["dockerd", "--config-file", join(directory, "daemon.json")]);
  const call = (path: string, ...flags: readonly string[]): Promise<string> =>
    machine.run("curl", "-fsS", "--unix-socket", socket, ...flags, `http://localhost${path}`);
  await call("/_ping", "--retry", "100", "--retry-delay", "1", "--retry-all-errors");
  return {
    socket,
    host,
    async loadImage(archive) {
      await call("/images/load", "-H", "Content-Type: application/x-tar", "--data-binary", `@${archive}`);
    },
  };
}
