/** Configures a containerd that is as its package left it. Any other configuration is the operator's. */
import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { containerDirectory } from "@revoada/pod-host/internal";
import { inspectRuntime, runsInUserNamespace, type RuntimeInfo } from "@revoada/runtime-cri/internal";
import { ignore, messageOf } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import type { NodeConfig } from "../config/node-config.ts";
import { systemctl } from "../service/install.ts";
import { hasProgram, readIfPresent, runsWith, unitProperty } from "../service/system.ts";
import { openFilesDropIn, openFilesSteps } from "./open-files.ts";
import type { Step } from "./step.ts";
import { isWorking, waitFor, type WaitOptions } from "./waiting.ts";

export const containerdSocket = "/run/containerd/containerd.sock";
export const containerdConfig = "/etc/containerd/config.toml";
const crioSocket = "/run/crio/crio.sock";
const unit = "containerd.service";
const startupMs = 30_000;
const cri = 'plugins."io.containerd.grpc.v1.cri"';
const debianOpt = '[plugins."io.containerd.internal.v1.opt"]\npath = "/var/lib/containerd/opt"';
/** The bit of `CAP_SYS_RESOURCE`. */
const resourceCapability = 1n << 24n;

const stockConfigs = [
  "",
  // Docker's package containerd.io.
  'disabled_plugins = ["cri"]',
  // Debian's package.
  `version = 2 [plugins] [${cri}] [${cri}.cni] bin_dir = "/usr/lib/cni" conf_dir = "/etc/cni/net.d" ${debianOpt}`,
];

/** Comment lines and white space do not count. */
export function isStockConfig(text: string): boolean {
  const essence = (toml: string): string => toml.replaceAll(/^\s*#.*/gm, "").replaceAll(/\s/g, "");
  return stockConfigs.some((stock) => essence(stock) === essence(text));
}

export function hasCniPlugins(directory: string): boolean {
  return ["bridge", "host-local", "loopback"].every((name) => existsSync(join(directory, name)));
}

export function findCniPlugins(): string | undefined {
  return ["/usr/lib/cni", "/opt/cni/bin", "/usr/libexec/cni"].find(hasCniPlugins);
}

/**
 * The lines that point containerd at the CNI plugins. The section depends on the `version` of its settings, which is 1 if they name none; other sections
 * are ignored. In the new section, containerd 2.1 has `bin_dirs`, and 2.4 no longer has `bin_dir`.
 */
export function cniSetting(config: string, release: string, directory: string): { section: string; line: string } {
  const version = Number(/^\s*version\s*=\s*(\d+)/m.exec(config)?.[1] ?? 1);
  const single = `bin_dir = "${directory}"`;
  if (version === 2) return { section: `[${cri}.cni]`, line: single };
  // containerd 2.0 and 2.1 do not migrate this section of version 1, but read the new one there.
  if (/^v?1\./.test(release)) return { section: "[plugins.cri.cni]", line: single };
  const line = /^v?2\.0\./.test(release) ? single : `bin_dirs = ["${directory}"]`;
  return { section: '[plugins."io.containerd.cri.v1.runtime".cni]', line };
}

/** The socket of the runtime that the node will use. */
export function runtimeSocket({ containers = "auto" }: NodeConfig): string {
  if (containers !== "auto") return containers;
  return existsSync(crioSocket) && !existsSync(containerdSocket) ? crioSocket : containerdSocket;
}

/** containerd reports to systemd that it is ready before its CRI plugin is. */
function isInitializing(error: unknown): boolean {
  return messageOf(error).includes("not initialized yet");
}

/** Waits for a containerd that has just been restarted. */
export function awaitContainerd(socket: string, options: WaitOptions): Promise<RuntimeInfo> {
  const attempt = (): Promise<RuntimeInfo> =>
    inspectRuntime(socket).catch((cause: unknown) => {
      throw isInitializing(cause) ? new Error("its CRI plugin is still starting", { cause }) : cause;
    });
  return waitFor("containerd", attempt, options);
}

/** Waits briefly for a runtime that is starting, and not for one that is absent. */
export async function inspectStarted(socket: string): Promise<RuntimeInfo> {
  for (const untilMs = performance.now() + startupMs; ; await sleep(100)) {
    try {
      return await inspectRuntime(socket);
    } catch (error) {
      if (!isInitializing(error) || performance.now() > untilMs) throw error;
    }
  }
}

/** containerd 1.6 and 1.7 read version 2, and 2.0 to 2.4 migrate it at each start. So the file outlasts an upgrade of the system. */
function renderConfig(): string {
  const capabilities = /^CapBnd:\s*(\w+)/m.exec(readIfPresent("/proc/self/status") ?? "")?.[1] ?? "0";
  // Inside a container, lowering a sandbox's OOM score is refused, and no pod would start.
  const isConfined = (BigInt(`0x${capabilities}`) & resourceCapability) === 0n || runsInUserNamespace();
  return `# Written by revoada, which leaves this file alone once you change it.
version = 2

[${cri}]
restrict_oom_score_adj = ${isConfined}
# Otherwise a power cut soon after a pull can leave an image with empty files. Older releases ignore this.
image_pull_with_sync_fs = true

[${cri}.cni]
bin_dir = "${findCniPlugins() ?? "/opt/cni/bin"}"

[${cri}.containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"

[${cri}.containerd.runtimes.runc.options]
SystemdCgroup = ${existsSync("/sys/fs/cgroup/cgroup.controllers")}

${debianOpt}
`;
}

const restart: Step = {
  summary: `restart ${unit}; containers keep running`,
  async run(options) {
    systemctl("/", "daemon-reload");
    systemctl("/", "enable", unit);
    systemctl("/", "restart", unit);
    const pid = Number(unitProperty(unit, "MainPID"));
    await awaitContainerd(containerdSocket, { ...options, isBusy: () => isWorking(pid) });
  },
};

/** False also for a containerd that serves another orchestrator. */
async function usesOwnContainerd(config: NodeConfig): Promise<boolean> {
  if (runtimeSocket(config) !== containerdSocket || !hasProgram("containerd")) return false;
  return (
    (await inspectStarted(containerdSocket).catch(ignore("a containerd that does not answer has no pods to spare")))
      ?.hasForeignPods !== true
  );
}

/** Whether `init` and `join` would give containerd another configuration than the one that it runs with. */
export async function needsConfiguring(config: NodeConfig): Promise<boolean> {
  return (await usesOwnContainerd(config)) && configSteps(config).length > 0;
}

export async function containerdSteps(config: NodeConfig): Promise<readonly Step[]> {
  if (!(await usesOwnContainerd(config))) return [];
  const steps = [...openFilesSteps(), ...configSteps(config)];
  const isStale = existsSync(openFilesDropIn) && !runsWith(unit, openFilesDropIn);
  return steps.length > 0 || isStale ? [...steps.filter((step) => step !== restart), restart] : [];
}

/** The configuration of a runtime that may have pods stays: they would not survive a change of the cgroup driver. */
function configSteps(config: NodeConfig): readonly Step[] {
  if (existsSync(join(containerDirectory(config.dataDir), "socket-path"))) return [];
  const present = readIfPresent(containerdConfig);
  const wanted = renderConfig();
  if (present === wanted) return runsWith(unit, containerdConfig) ? [] : [restart];
  if (!isStockConfig(present ?? "")) return [];
  const backup = `${containerdConfig}.before-revoada`;
  const write: Step = {
    summary: `write ${containerdConfig}${present === undefined ? "" : `, and keep the package's file as ${backup}`}`,
    content: wanted,
    async run() {
      await mkdir(dirname(containerdConfig), { recursive: true });
      if (present !== undefined) await writeDurably(backup, [Buffer.from(present)], { mode: 0o644 });
      await writeDurably(containerdConfig, [Buffer.from(wanted)], { mode: 0o644 });
    },
  };
  return [write, restart];
}
