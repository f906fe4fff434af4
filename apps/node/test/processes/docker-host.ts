/** Debian's dockerd and ufw on the machines of a test. Neither touches the host: a machine has its own network and mounts. */
import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, pathOf } from "@revoada/harness";
import { cgroupOf, type Machine, ownerOf, testImage } from "@revoada/harness/machines";

export interface DockerSettings {
  readonly iptables: "iptables-nft" | "iptables-legacy";
  readonly hasProxy: boolean;
}

/** Docker on one machine, with the machine's containerd. Its containers and networks outlast a reboot. */
export class DockerHost {
  readonly #machine: Machine;
  readonly #settings: DockerSettings;
  readonly #programs: string;

  constructor(machine: Machine, settings: DockerSettings) {
    const { directory, runtimeDirectory, socket } = machine;
    this.#machine = machine;
    this.#settings = settings;
    this.#programs = join(directory, "docker-path");
    for (const folder of [this.#programs, runtimeDirectory]) mkdirSync(folder, { recursive: true });
    symlinkSync(pathOf(settings.iptables), join(this.#programs, "iptables"));
    const daemon = {
      containerd: socket,
      dns: ["127.0.0.1"],
      "data-root": join(directory, "docker"),
      "userland-proxy": settings.hasProxy,
      "exec-opts": ["native.cgroupdriver=cgroupfs"],
      // The machine removes this cgroup.
      "cgroup-parent": cgroupOf(ownerOf(runtimeDirectory)),
      // Otherwise Docker 20 writes it to the host's /etc.
      "deprecated-key-path": join(directory, "key.json"),
    };
    writeFileSync(join(directory, "daemon.json"), JSON.stringify(daemon));
  }

  async start(): Promise<void> {
    const path = `PATH=${this.#programs}:${process.env["PATH"]}`;
    const config = join(this.#machine.directory, "daemon.json");
    await this.#machine.startService("dockerd", ["env", path, "dockerd", "--config-file", config]);
    await eventually(() => this.docker("version"));
  }

  async stop(): Promise<void> {
    await this.#machine.signalService("dockerd", "TERM");
    await this.#machine.run("sh", "-c", 'while [ -e "/proc/$(cat /run/dockerd.pid)" ]; do sleep 0.1; done');
  }

  /** The socket is the one in the machine's own /run. */
  docker(...words: readonly string[]): Promise<string> {
    return this.#machine.run("docker", "--host", "unix:///run/docker.sock", ...words);
  }

  iptables(...words: readonly string[]): Promise<string> {
    return this.#machine.run(this.#settings.iptables, "--wait", ...words);
  }

  /** Runs the container `old`, which answers `text` on its ports 8000 and 8001. Only the first is published. */
  async publish(text: string, ...ports: readonly string[]): Promise<void> {
    await this.docker("load", "--input", join(this.#machine.directory, "busybox.tar"));
    const script = `trap exit TERM; echo ${text} >/tmp/index.html; httpd -p 8000 -h /tmp; httpd -p 8001 -h /tmp; sleep 3600 & wait`;
    const flags = ["--detach", "--name=old", "--restart=always", "--security-opt=apparmor=unconfined"];
    await this.docker("run", ...flags, ...ports.map((port) => `--publish=${port}`), testImage, "sh", "-c", script);
  }
}

/** Gives a machine its own lasting copy of ufw's settings, and starts ufw if they say so, as a boot does. */
export async function bootUfw(machine: Machine): Promise<void> {
  const settings = join(machine.directory, "ufw");
  if (!existsSync(settings)) cpSync("/etc/ufw", settings, { recursive: true });
  await machine.run("sh", "-ec", `mount --bind ${settings} /etc/ufw; /lib/ufw/ufw-init start`);
}
