import { type ChildProcess, execFile, spawn, spawnSync, type StdioOptions } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { CriClient, ownerOf, removeCgroups } from "@revoada/runtime-cri/internal/testing";
import { ignore } from "@revoada/utils";
import { whyMissing } from "../host-programs.ts";
import { until } from "../waiting.ts";
import { buildImage, busybox } from "./image.ts";

/** Busybox. Present on every machine, where it also serves as the sandbox image. */
export const testImage = "revoada.internal/busybox:1";

const namespaces = ["--net", "--mount", "--pid"];
const cniPlugins = ["/usr/lib/cni", "/opt/cni/bin"].find((folder) => existsSync(join(folder, "bridge")));
const timeoutMs = 120_000;

/** Why a {@link Machine} cannot run on this host; undefined if it can. */
export function whyNoContainers(): string | undefined {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "needs root on Linux";
  const missing = whyMissing("containerd", "ctr", "runc", "nft", "ip", "nsenter", "tar", busybox);
  if (missing !== undefined) return missing;
  if (spawnSync("ldd", [busybox]).status === 0) return "needs a static busybox";
  if (cniPlugins === undefined) return "needs the CNI plugins";
  return spawnSync("unshare", [...namespaces, "--fork", "--mount-proc", "true"]).status === 0
    ? undefined
    : "needs namespaces";
}

function containerdConfig({ directory, socket, cniDirectory, hostsDirectory }: Machine): string {
  return `version = 2
root = "${directory}/containerd"
state = "/run/containerd-state"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[grpc]
address = "${socket}"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${testImage}"
disable_apparmor = true
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "${cniPlugins}"
conf_dir = "${cniDirectory}"
[plugins."io.containerd.grpc.v1.cri".registry]
config_path = "${existsSync(hostsDirectory) ? hostsDirectory : ""}"
`;
}

/**
 * Network, mount and PID namespaces that stand in for a machine. It has no link to the host's network, and its own `/run`, `/var/lib` and `/var/log`.
 *
 * Everything in it ends when the process that created it does.
 */
export class Machine implements AsyncDisposable {
  readonly directory: string;
  readonly socket: string;
  readonly cniDirectory: string;
  /** If it exists when containerd starts, that reads `REGISTRY/hosts.toml` in it. */
  readonly hostsDirectory: string;
  /** For a node on this machine. */
  readonly dataDirectory: string;
  /** Receives the output of that node's daemon. */
  readonly daemonLog: string;
  /** For a CRI runtime on this machine. Its cgroups are removed with the machine. */
  readonly runtimeDirectory: string;
  /** Its init process, as the host sees it. */
  pid = 0;
  #holder: ChildProcess | undefined;

  constructor(directory: string) {
    this.directory = directory;
    this.socket = join(directory, "containerd.sock");
    this.cniDirectory = join(directory, "cni");
    this.hostsDirectory = join(directory, "certs.d");
    this.dataDirectory = join(directory, "data");
    this.daemonLog = join(directory, "revoada.log");
    this.runtimeDirectory = join(this.dataDirectory, "pods", "containers");
    mkdirSync(this.cniDirectory, { recursive: true });
  }

  async powerOn(): Promise<void> {
    // The shell reaps orphans while `cat` waits for the end of its input.
    const init =
      'mount -t tmpfs run /run && mount -t tmpfs lib /var/lib && mkdir -p "$0" && mount --bind "$0" /var/log && mount --make-rshared / && ip link set lo up && echo && cat; exit';
    const holder = spawn("unshare", [
      ...namespaces,
      "--kill-child",
      "--mount-proc",
      "sh",
      "-c",
      init,
      join(this.directory, "var-log"),
    ]);
    this.#holder = holder;
    await once(holder.stdout, "data", { signal: AbortSignal.timeout(timeoutMs) });
    this.pid = Number.parseInt(readFileSync(`/proc/${holder.pid}/task/${holder.pid}/children`, "utf8"), 10);
  }

  /** Kills all its processes at once. Files in its directory remain. */
  async powerOff(): Promise<void> {
    const holder = this.#holder;
    this.#holder = undefined;
    if (holder === undefined || holder.exitCode !== null) return;
    holder.stdin?.end();
    await once(holder, "exit");
  }

  spawn(command: readonly string[], stdio: StdioOptions = "pipe"): ChildProcess {
    return spawn("nsenter", this.#enter(command), { stdio });
  }

  /** Resolves with the command's output, or rejects with its error output. */
  async run(...command: readonly string[]): Promise<string> {
    return (await promisify(execFile)("nsenter", this.#enter(command), { timeout: timeoutMs })).stdout;
  }

  /** Starts a program in the background, with its pid in `/run/NAME.pid` and its output in `NAME.log`. */
  async startService(name: string, command: readonly string[]): Promise<void> {
    await this.run(
      "sh",
      "-c",
      `"$@" >>"$0" 2>&1 & echo $! >/run/${name}.pid`,
      join(this.directory, `${name}.log`),
      ...command,
    );
  }

  async signalService(name: string, signal: "TERM" | "KILL" | "STOP" | "CONT" | "HUP"): Promise<void> {
    await this.run("sh", "-c", `kill -${signal} "$(cat /run/${name}.pid)"`);
  }

  /** Runs `revoada up` on {@link dataDirectory}, as the service `revoada`. `program` stands for `revoada`. */
  startDaemon(program: readonly string[], ...flags: readonly string[]): Promise<void> {
    return this.startService("revoada", [...program, "up", "--data-dir", this.dataDirectory, ...flags]);
  }

  /** Stops the daemon gracefully. Its programs keep running. */
  async stopDaemon(): Promise<void> {
    await this.signalService("revoada", "TERM");
    await this.untilDaemonExits();
  }

  async untilDaemonExits(): Promise<void> {
    await this.run("sh", "-c", 'while [ -e "/proc/$(cat /run/revoada.pid)" ]; do sleep 0.1; done');
  }

  /** Empty until the daemon has started. */
  readDaemonLog(): string {
    return existsSync(this.daemonLog) ? readFileSync(this.daemonLog, "utf8") : "";
  }

  async startContainerd(): Promise<void> {
    const config = join(this.directory, "containerd.toml");
    const archive = join(this.directory, "busybox.tar");
    writeFileSync(config, containerdConfig(this));
    // With a closed port as its proxy, pulls from anywhere but loopback fail without a DNS query.
    await this.startService("containerd", ["env", "HTTPS_PROXY=http://127.0.0.1:1", "containerd", "--config", config]);
    using client = new CriClient(this.socket);
    const patience = { withinMs: timeoutMs, intervalMs: 20 };
    const status = () =>
      client.call("ImageStatus", { image: { image: testImage } }).catch(ignore("containerd is starting"));
    if (!existsSync(archive)) {
      buildImage(archive, { name: testImage, config: { Cmd: ["sleep", "1000000"] } });
      // `ctr` waits for a missing socket, but fails on one that is bound and does not listen yet.
      await until("containerd", status, patience);
      await this.importImage(archive);
    }
    await until("the test image", async () => Boolean((await status())?.image), patience);
  }

  async importImage(archive: string): Promise<void> {
    await this.run("ctr", "--address", this.socket, "--namespace", "k8s.io", "images", "import", archive);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.powerOff();
    if (existsSync(this.runtimeDirectory)) removeCgroups(ownerOf(this.runtimeDirectory));
  }

  #enter(command: readonly string[]): readonly string[] {
    if (this.#holder === undefined) throw new Error(`the machine in ${this.directory} is off`);
    const inherited = ["PATH", "NODE_COMPILE_CACHE"].map((name) => `${name}=${process.env[name] ?? ""}`);
    return [`--target=${this.pid}`, ...namespaces, "env", "-i", `HOME=${this.directory}`, ...inherited, ...command];
  }
}
