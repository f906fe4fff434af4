import { type ChildProcess, execFile, execFileSync, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { repository } from "../program.ts";
import { until } from "../waiting.ts";

/** What `.ci/install` makes for guests: a folder for each Debian suite, the previous release, and images. Guests have it at `/opt/guests`. */
export const guestFiles: string = join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "revoada-ci-guests");

/** Debian 13, unless the variable `GUEST_SUITE` names another. */
const defaultSuite = process.env["GUEST_SUITE"] ?? "trixie";

/** The root file system of a guest with default options. */
export const debianRoot: string = join(guestFiles, defaultSuite, "ready");

/** The image that the containerd of a suite pulls for the sandbox of a pod. */
export function sandboxImageOfGuests(suite: string = defaultSuite): string {
  const root = join(guestFiles, suite, "ready");
  return sandboxImageIn(execFileSync("chroot", [root, "containerd", "config", "default"], { encoding: "utf8" }));
}

/** The sandbox image in the settings of containerd 1 or 2. */
export function sandboxImageIn(settings: string): string {
  return /sandbox(?:_image)? = ["'](.+)["']/.exec(settings)?.[1] ?? "";
}

const namespaces = ["--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup"];
const environment = ["PATH=/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root", "NODE_COMPILE_CACHE=/mnt/compile-cache"];
/** A mount attaches the next free one, and the kernel detaches it when the guest's mounts end. */
const loopDevices = "mknod dev/loop-control c 10 237; for n in $(seq 0 127); do mknod dev/loop$n b 7 $n; done";

/** The settings of a {@link DebianGuest}. */
export interface GuestOptions {
  /** For standby volumes. */
  readonly hasLoopDevices?: boolean;
  /** Such as `bookworm`. */
  readonly suite?: string;
  /** Without containerd and the other programs of a node, which `apt` then has to install. */
  readonly isEmpty?: boolean;
}

/** The host's cgroup hierarchies, each with the directory in which this process may make children. */
function hierarchies(): readonly { path: string; type: string; options: string; parent: string }[] {
  const own = readFileSync("/proc/self/cgroup", "utf8")
    .split("\n")
    .map((line) => line.split(":"));
  const mounts = readFileSync("/proc/self/mounts", "utf8").matchAll(/^\S+ (\/sys\/fs\/cgroup\S*) (cgroup2?) (\S+)/gm);
  return Array.from(mounts, ([, path = "", type = "", options = ""]) => {
    // Under v2, a cgroup with processes passes no controllers on.
    const [, , below = ""] = own.find(([, names]) => `${options},`.includes(`,${names},`)) ?? [];
    return { path, type, options, parent: join(path, below) };
  });
}

/** The host's kernel settings are read-only, and its devices are absent. An empty /proc/cgroups keeps systemd from making hierarchies. */
function bootScript(name: string, shared: string, settings: GuestOptions): string {
  const { hasLoopDevices = false, suite = defaultSuite, isEmpty = false } = settings;
  const cgroups = hierarchies().map(
    ({ path, type, options }) => `mkdir -p .${path}; mount -t ${type} -o ${options} cgroup .${path}`,
  );
  return `
    mkdir -p upper work root containerd
    mount -t overlay -o lowerdir=${join(guestFiles, suite, isEmpty ? "empty" : "ready")},upperdir=upper,workdir=work root root
    cd root
    mkdir -p var/lib/containerd opt/revoada old etc/systemd/system.conf.d
    touch opt/node
    echo ${name} >etc/hostname
    printf '[Manager]\\nDefaultEnvironment=NODE_COMPILE_CACHE=/mnt/compile-cache\\n' >etc/systemd/system.conf.d/cache.conf
    mount --bind ../containerd var/lib/containerd
    mount --bind ${shared} mnt
    mount --bind -o ro ${repository} opt/revoada
    mount --bind -o ro ${guestFiles} opt/guests
    mount --bind -o ro ${process.execPath} opt/node
    mount -t proc proc proc
    mount --bind proc/sys/net proc/sys/net
    mount --rbind proc/sys proc/sys
    mount -o remount,bind,ro proc/sys
    cat /proc/sys/kernel/random/uuid >../boot_id
    mount --bind -o ro ../boot_id proc/sys/kernel/random/boot_id
    mount --bind /dev/null proc/cgroups
    mount -t sysfs -o ro sysfs sys
    mount -t tmpfs -o mode=755 cgroups sys/fs/cgroup
    ${cgroups.join("\n")}
    mount -t tmpfs -o mode=755 dev dev
    cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev
    mkdir dev/net; mknod dev/net/tun c 10 200
    ${hasLoopDevices ? loopDevices : ""}
    pivot_root . old
    cd /; hash -r
    umount --lazy /old
    mount --make-rshared /
    echo; read -r plugged
    exec setpriv --bounding-set -sys_module,-sys_time,-sys_boot,-syslog env -i container=test /lib/systemd/systemd`;
}

/**
 * Debian under its own systemd, with its own root file system and namespaces. It ends with this process at the latest.
 * Each boot has its own `boot_id`. It lacks the right to reboot the kernel, so `systemctl reboot` leaves it off.
 * It has the repository at `/opt/revoada`, Node at `/opt/node` and `shared` at `/mnt`.
 */
export class DebianGuest {
  readonly name: string;
  readonly #directory: string;
  readonly #shared: string;
  readonly #options: GuestOptions;
  #cgroups: readonly string[] = [];
  #holder: ChildProcess | undefined;
  #pid = 0;

  constructor(name: string, directory: string, shared: string, options: GuestOptions = {}) {
    this.name = name;
    this.#directory = directory;
    this.#shared = shared;
    this.#options = options;
    mkdirSync(directory);
  }

  /**
   * Use this, not `run`, to wait for a shutdown. At its end systemd sends every process SIGSTOP. `nsenter` then stops itself too, and the guest
   * cannot end until `nsenter` has reaped its child.
   */
  get isOff(): boolean {
    return this.#holder?.exitCode !== null;
  }

  /** Its root directory as the host sees it, while it is on. */
  get root(): string {
    return `/proc/${this.#pid}/root`;
  }

  /** Before the first boot, takes the images of a guest whose containerd is stopped. That is much faster than loading them again. */
  copyImagesFrom(other: DebianGuest): void {
    // containerd changes no file of an image, only its databases.
    const copy = `cp -al "$0" .; find containerd -name '*.db' -exec sh -c 'cp -p "$0" new && mv new "$0"' {} ';'`;
    execFileSync("sh", ["-ec", copy, join(other.#directory, "containerd")], { cwd: this.#directory });
  }

  /** `connect` sets the network up before systemd starts. */
  async powerOn(connect: (pid: number) => Promise<unknown>): Promise<void> {
    const leaf = `revoada-guest-${randomUUID()}`;
    this.#cgroups = hierarchies().map(({ parent, type }) => {
      mkdirSync(join(parent, leaf));
      for (const file of ["cpuset.cpus", "cpuset.mems"])
        if (type === "cgroup" && existsSync(join(parent, file)))
          writeFileSync(join(parent, leaf, file), readFileSync(join(parent, file)));
      return join(parent, leaf);
    });
    const enter = this.#cgroups.map((path) => `echo $$ >${path}/cgroup.procs`).join("\n");
    const unshare = `exec setpriv --pdeathsig KILL unshare ${namespaces.join(" ")} --kill-child sh -ec "$0"`;
    const words = ["-ec", `${enter}\n${unshare}`, bootScript(this.name, this.#shared, this.#options)];
    const holder = spawn("sh", words, { cwd: this.#directory, stdio: ["pipe", "pipe", "inherit"] });
    this.#holder = holder;
    await once(holder.stdout, "data", { signal: AbortSignal.timeout(20_000) });
    this.#pid = Number.parseInt(readFileSync(`/proc/${holder.pid}/task/${holder.pid}/children`, "utf8"), 10);
    await connect(this.#pid);
    holder.stdin.end("\n");
    await this.run("timeout 40 sh -c 'until systemctl is-active multi-user.target; do sleep 0.3; done'");
  }

  /** Kills all its processes at once. Its files stay. */
  async powerOff(): Promise<void> {
    const holder = this.#holder;
    this.#holder = undefined;
    holder?.kill("SIGKILL");
    for (const path of this.#cgroups) await until(`the end of ${this.name}`, async () => removeCgroup(path));
    this.#cgroups = [];
  }

  /** Runs a script as root. Resolves with all its output, or rejects with it. */
  run(script: string, timeoutMs = 120_000): Promise<string> {
    if (this.isOff) return Promise.reject(new Error(`${this.name} is off`));
    const words = [
      `--target=${this.#pid}`,
      ...namespaces,
      "env",
      "-i",
      ...environment,
      "bash",
      "-ec",
      `exec 2>&1; cd\n${script}`,
    ];
    return new Promise((resolve, reject) => {
      execFile("nsenter", words, { timeout: timeoutMs }, (error, stdout, stderr) => {
        if (error === null) return resolve(stdout);
        const output = stdout + stderr;
        const ending = error.killed ? `no end in ${timeoutMs / 1000} s` : `exit status ${error.code ?? error.signal}`;
        // The summary of a run shows only the start of a message.
        const cause = /^(failed|error) .*/m.exec(output)?.[0] ?? output.trimEnd().split("\n").at(-1);
        reject(new Error(`${this.name}: ${ending}: ${cause}\n${script}\n${output}`));
      });
    });
  }
}

/** Undefined while it has processes. */
function removeCgroup(path: string): true | undefined {
  try {
    execFileSync("find", [path, "-type", "d", "-delete"], { stdio: "ignore" });
    return true;
  } catch {
    return undefined;
  }
}
