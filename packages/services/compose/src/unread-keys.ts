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

/** Only what limits nothing, protects nothing and changes no result. */
const withoutEffect: readonly Row[] = [
  [service, "build", "nothing is built, and the image is pulled"],
  [service, "develop", "files are not watched"],
  [`${service}.logging`, "options", "nodes keep and rotate the logs"],
  [service, "mem_swappiness oom_kill_disable", "cgroup v2 lacks this setting, so Docker ignores it too"],
  [service, "cpu_count cpu_percent credential_spec isolation", "it is for Windows"],
  [service, "pull_refresh_after", "change the image's tag to update it"],
  [service, "dns_opt dns_search", "the service whose network it shares decides"],
  [`${service}.deploy`, "endpoint_mode labels placement", "it is for Swarm; to choose a machine, use --node"],
  [`${service}.deploy`, "rollback_config", ownUpdates],
  [`${service}.deploy.update_config`, "parallelism delay failure_action monitor max_failure_ratio", ownUpdates],
  [`${service}.deploy.restart_policy`, "delay window", "restarts have Kubernetes' back-off"],
  [`${service}.deploy.resources.reservations`, "generic_resources", "it is for Swarm"],
  [`${service}.networks.*`, "ipv6_address", ownAddresses],
  [`${service}.networks.*`, "gw_priority priority", ownNetwork],
  [`${service}.volumes.bind`, "selinux", "files are not relabelled"],
  [`${service}.volumes.volume`, "labels", ownLabels],
  ["networks.*", "ipam", ownAddresses],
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
  [service, "cgroup_parent", "the node chooses the control group, so give the service its own limits"],
  [service, "cpu_rt_period cpu_rt_runtime", "cgroup v2 has no real-time limits"],
  [service, "storage_opt", "keep data in a volume with a size, and set read_only: true"],
  [service, "mac_address", "the cluster assigns addresses"],
  [service, "dns extra_hosts hostname domainname", "give it to the service whose network this one shares"],
  [`${service}.blkio_config`, "weight weight_device", "limit a device's rate instead, as with device_write_bps"],
  [`${service}.deploy.resources.reservations.devices`, "options", "the device plugin decides"],
  [`${service}.gpus`, "options", "the device plugin decides"],
  [`${service}.networks.*`, "link_local_ips mac_address", "the cluster assigns addresses"],
  [`${service}.networks.*`, "driver_opts interface_name", ownNetwork],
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
