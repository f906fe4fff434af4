import { foreignCniConfigs } from "@revoada/pod-network/internal";
import type { RuntimeInfo } from "@revoada/runtime-cri/internal";
import { messageOf, shellWord } from "@revoada/utils";
import type { NodeConfig } from "../config/node-config.ts";
import { hasProgram, readIfPresent } from "../service/system.ts";
import {
  cniSetting,
  containerdConfig,
  containerdSocket,
  findCniPlugins,
  hasCniPlugins,
  inspectStarted,
  needsConfiguring,
  runtimeSocket,
} from "../setup/containerd.ts";
import { openFilesDropIn, unfitOpenFiles } from "../setup/open-files.ts";
import { failed, type Finding, needsRoot, orOk, warning } from "./finding.ts";
import { type Subject, usesContainers, usesPodNetwork } from "./subject.ts";

const missingPlugins = failed("the CNI plugins are not installed", "apt install containernetworking-plugins");

export async function checkContainers({ config, isRoot }: Subject): Promise<readonly Finding[]> {
  if (!usesContainers(config)) return [];
  const socket = runtimeSocket(config);
  if (socket === containerdSocket && !hasProgram("containerd")) {
    const remedy = "apt install containerd containernetworking-plugins, or run only processes with --containers off";
    return [failed("containerd is not installed", remedy)];
  }
  if (!isRoot) return [needsRoot("ask the container runtime")];
  if (await needsConfiguring(config)) {
    const plugins = usesPodNetwork(config) && findCniPlugins() === undefined ? [missingPlugins] : [];
    const rivals = await checkRivals(config, { hasForeignPods: false, cniConfigDirectory: "/etc/cni/net.d" });
    return orOk([...plugins, ...rivals], "containerd is installed; init and join configure it");
  }
  let info: RuntimeInfo;
  try {
    info = await inspectStarted(socket);
  } catch (error) {
    const remedy =
      socket === containerdSocket
        ? `make sure that disabled_plugins in ${containerdConfig} does not name cri, then: systemctl restart containerd`
        : "start the runtime, or correct --containers";
    return [failed(messageOf(error), remedy)];
  }
  const problems = [...checkPlugins(config, info), ...(await checkRivals(config, info))];
  return orOk([...problems, ...(socket === containerdSocket ? checkOpenFiles() : [])], `${info.name} ${info.version}`);
}

function checkOpenFiles(): readonly Finding[] {
  const limit = unfitOpenFiles();
  if (limit === undefined) return [];
  const remedy = `init and join set it; or write LimitNOFILE=1048576 under [Service] in ${openFilesDropIn}, then: systemctl daemon-reload && systemctl restart containerd`;
  return [warning(`containers get a limit of ${limit} open files, which breaks some programs`, remedy)];
}

function checkPlugins(config: NodeConfig, info: RuntimeInfo): readonly Finding[] {
  const searched = info.cniPluginDirectories ?? [];
  if (!usesPodNetwork(config) || searched.length === 0 || searched.some(hasCniPlugins)) return [];
  const found = findCniPlugins();
  if (found === undefined) return [missingPlugins];
  const { section, line } = cniSetting(readIfPresent(containerdConfig) ?? "", info.version, found);
  const remedy = `in ${containerdConfig}, write ${line} under ${section}, in place of any bin_dir or bin_dirs, then: systemctl restart containerd`;
  return [failed(`containerd looks for the CNI plugins in ${searched.join(", ")}`, remedy)];
}

/** With `auto`, a node leaves such a runtime alone and would run no containers. */
async function checkRivals(
  config: NodeConfig,
  info: Pick<RuntimeInfo, "hasForeignPods" | "cniConfigDirectory">,
): Promise<readonly Finding[]> {
  if ((config.containers ?? "auto") !== "auto") return [];
  const remedy = `remove it, or use the runtime anyway with --containers ${shellWord(runtimeSocket(config))}`;
  if (info.hasForeignPods) return [failed("another orchestrator has pods in the runtime", remedy)];
  const directory = config.cniConfigDir ?? info.cniConfigDirectory;
  const names = usesPodNetwork(config) ? await foreignCniConfigs(directory) : [];
  return names.map((name) => failed(`${directory}/${name} configures another pod network`, remedy));
}
