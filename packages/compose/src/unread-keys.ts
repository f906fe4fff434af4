/** What to say about the keys that the translation has not read. */
import type { Fields } from "./fields.ts";
import type { Report } from "./report.ts";

type Row = readonly [parent: string, keys: string, reason: string];

const service = "services.*";
const ownAddresses = "the cluster assigns addresses, so use the services' names";
const ownNetwork = "all networks are part of the pod network";
const ownLabels = "only Docker's own objects have these labels";
const ownUpdates = "Kubernetes' Deployments do the updates";

/** Compose has applied these, or they change nothing under Docker on Linux either. */
const settled: Readonly<Record<string, string>> = {
  "": "version",
  [service]: "profiles attach expose label_file",
  [`${service}.ports`]: "name mode app_protocol",
  [`${service}.volumes`]: "consistency",
  "volumes.*": "name",
  "configs.*": "name",
  "secrets.*": "name",
  "networks.*": "name attachable",
};

const withoutEffect: readonly Row[] = [
  [service, "build", "nothing is built, and the image is pulled"],
  [service, "develop", "files are not watched"],
  [service, "logging", "nodes keep and rotate the logs"],
  [service, "blkio_config cgroup cgroup_parent device_cgroup_rules pids_limit storage_opt", "pods lack this setting"],
  [service, "cpu_count cpu_percent cpu_rt_period cpu_rt_runtime cpu_shares cpuset", "use cpus"],
  [service, "mem_swappiness memswap_limit oom_kill_disable oom_score_adj", "use mem_limit and mem_reservation"],
  [service, "credential_spec isolation", "it is for Windows"],
  [service, "external_links", "on a shared network, another project's services have their own names and aliases"],
  [service, "mac_address", ownAddresses],
  [service, "domainname uts", "put the full name into hostname"],
  [service, "pull_refresh_after", "change the image's tag to update it"],
  [service, "dns dns_opt dns_search extra_hosts hostname", "the service whose network it shares decides"],
  [`${service}.deploy`, "endpoint_mode labels placement", "it is for Swarm; to choose a machine, use --node"],
  [`${service}.deploy`, "rollback_config", ownUpdates],
  [`${service}.deploy.update_config`, "parallelism delay failure_action monitor max_failure_ratio", ownUpdates],
  [`${service}.deploy.restart_policy`, "delay window", "restarts have Kubernetes' back-off"],
  [`${service}.deploy.resources.limits`, "pids", "pods lack this setting"],
  [`${service}.deploy.resources.reservations`, "generic_resources", "it is for Swarm"],
  [`${service}.deploy.resources.reservations.devices`, "options", "the device plugin decides"],
  [`${service}.gpus`, "options", "the device plugin decides"],
  [`${service}.networks.*`, "ipv4_address ipv6_address link_local_ips mac_address", ownAddresses],
  [`${service}.networks.*`, "driver_opts gw_priority interface_name priority", ownNetwork],
  [`${service}.volumes.bind`, "selinux", "files are not relabelled"],
  [`${service}.volumes.bind`, "recursive", "the runtime's default applies"],
  [`${service}.volumes.volume`, "labels", ownLabels],
  [`${service}.volumes.tmpfs`, "mode", "every user can write there"],
  ["networks.*", "ipam", ownAddresses],
  ["networks.*", "driver_opts", ownNetwork],
  ["networks.*", "labels", ownLabels],
  ["volumes.*", "labels", ownLabels],
  ["volumes.*", "driver driver_opts", "the volume's settings say where it is"],
  ["configs.*", "labels", ownLabels],
  ["secrets.*", "labels", ownLabels],
];

const hookKeys = "user privileged working_dir environment";
const unresolved = "Compose has not resolved it; update Compose";

const unsupported: readonly Row[] = [
  ["", "models", "run the model's server as a service"],
  ["", "include", unresolved],
  [service, "env_file extends", unresolved],
  [service, "models provider", "it needs a plugin of Docker; run an image instead"],
  [service, "use_api_socket", "nodes have no Docker daemon"],
  [service, "pre_start", "make it a service, and depend on that with service_completed_successfully"],
  [`${service}.post_start`, hookKeys, "a hook runs with the settings of its container"],
  [`${service}.pre_stop`, hookKeys, "a hook runs with the settings of its container"],
  ["configs.*", "template_driver", "use file, content or environment"],
  ["secrets.*", "driver driver_opts template_driver", "use file or environment"],
];

export function reportUnreadKeys(root: Fields, report: Report): void {
  for (const { path, parent: section, key } of root.unread()) {
    const parent = section.replace(/^jobs\./, "services.");
    if (settled[parent]?.split(" ").includes(key)) continue;
    const reasonIn = (rows: readonly Row[]): string | undefined =>
      rows.find(([place, keys]) => place === parent && keys.split(" ").includes(key))?.[2];
    const reason = reasonIn(withoutEffect);
    if (reason !== undefined) report.warn(path, `has no effect: ${reason}`);
    else report.refuse(path, `is not supported: ${reasonIn(unsupported) ?? "this release knows no such key here"}`);
  }
}
