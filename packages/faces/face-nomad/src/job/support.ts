// What Nomad can run and Revoada cannot is refused. Settings whose effect nobody could miss cause a warning.
import { isResolverWord, messageOf } from "@revoada/utils";
import { capabilityName, capabilityNames, harmlessCapability } from "@revoada/workload/internal/controller";
import { isFields, own } from "../decode.ts";
import { errorList, fail, quote } from "../errors.ts";
import { region } from "../names.ts";
import { checkTemplate } from "../template/render.ts";
import { defaultCapabilities } from "./capabilities.ts";
import { driverConfig, driverOptions, ignoredOptions } from "./driver-config.ts";
import { isOptionalField } from "./dropped-fields.ts";
import { networksOf, portsOf, runtimeOf, servicesOf } from "./spec.ts";
import type { JobSpec, Task, TaskGroup } from "./types.ts";
import { jobErrors } from "./validate.ts";

/** These texts go into the `resolv.conf` or the hosts file of a container. */
function* separatorRefusals(fields: Readonly<Record<string, readonly string[] | undefined>>): Generator<string> {
  for (const [name, texts = []] of Object.entries(fields))
    for (const text of texts)
      if (!isResolverWord(text))
        yield `${name} ${quote(text)} must not contain white space, control characters, "#" or ";"`;
}

function* driverRefusals(task: Task): Generator<string> {
  const options = own(driverOptions, task.Driver);
  if (options === undefined) return yield `driver ${quote(task.Driver)} is not supported: use raw_exec, exec or docker`;
  for (const [option, value] of Object.entries(task.Config))
    if (value !== false && !options.includes(option) && !ignoredOptions.includes(option))
      yield `option ${quote(option)} of driver ${task.Driver} is not supported`;
  try {
    const { network_mode, mounts, cap_add, hostname, dns_servers, extra_hosts } = driverConfig(task);
    yield* separatorRefusals({ hostname: [hostname], dns_servers, extra_hosts });
    const forbidden = cap_add.filter((name) => !defaultCapabilities.includes(capabilityName(name)));
    if (forbidden.length > 0) yield `driver does not allow the following capabilities: ${forbidden.join(", ")}`;
    if (!["", "bridge", "host"].includes(network_mode)) yield `network_mode ${quote(network_mode)} is not supported`;
    for (const { type, source } of mounts) {
      if (type !== "bind") yield `mounts of type ${quote(type)} are not supported`;
      else if (source.startsWith("/")) yield `mounting host path ${quote(source)} is not supported: use a host volume`;
    }
  } catch (error) {
    yield messageOf(error);
  }
}

function* secretRefusals({ Secrets = [] }: Task, namespace: string): Generator<string> {
  for (const { Name, Provider, Config } of Secrets) {
    if (Provider !== "nomad") yield `secret ${quote(Name)}: provider ${quote(Provider)} is not supported: use nomad`;
    else if (Object.entries(Config).some(([key, value]) => key !== "namespace" || value !== namespace))
      yield `secret ${quote(Name)}: config can only name the job's own namespace`;
  }
}

function* taskRefusals(task: Task, namespace: string): Generator<string> {
  yield* driverRefusals(task);
  yield* secretRefusals(task, namespace);
  if (task.Vault !== null) yield "Vault is not supported: use variables and nomadVar";
  if (task.CSIPluginConfig !== null)
    yield "CSI plugins are not supported as tasks: install the driver from its Kubernetes manifests";
  if (task.Resources.Devices.length > 0) yield "devices are not supported";
  if (task.Identities.length > 0) yield "named workload identities are not supported";
  if (task.Driver === "docker" && !/^(|root|nobody|\d+(:\d+)?)$/.test(task.User))
    yield `user name ${quote(task.User)} is not supported for docker: use a numeric id`;
  for (const { GetterSource } of task.Artifacts)
    if (!/^(https?:\/\/|\$\{)/.test(GetterSource))
      yield `artifact source ${quote(GetterSource)} is not supported: use an http or https URL`;
  for (const { EmbeddedTmpl, LeftDelim, RightDelim, DestPath } of task.Templates) {
    try {
      checkTemplate(EmbeddedTmpl, { left: LeftDelim, right: RightDelim });
    } catch (error) {
      yield `template ${quote(DestPath)}: ${messageOf(error)}`;
    }
  }
}

function* groupRefusals(group: TaskGroup, namespace: string): Generator<string> {
  const hasImages = runtimeOf(group) === "cri";
  if (hasImages && group.Tasks.some(({ Driver }) => Driver.endsWith("exec")))
    yield "mixing docker with exec or raw_exec in one group is not supported";
  for (const { Name, Connect, Provider } of servicesOf(group)) {
    if (Connect !== null) yield `service ${quote(Name)}: Consul Connect is not supported`;
    else if (Provider === "consul") yield `service ${quote(Name)}: Consul is not supported: set provider = "nomad"`;
  }
  for (const [name, { Type }] of Object.entries(group.Volumes))
    if (Type !== "host" && Type !== "csi")
      yield `volume ${quote(name)}: the type ${quote(Type)} is neither host nor csi`;
  for (const { Mode, DNS, Hostname } of networksOf(group)) {
    if (Mode === "bridge" && !hasImages) yield 'network mode "bridge" is supported only for docker';
    if (!["", "host", "bridge"].includes(Mode)) yield `network mode ${quote(Mode)} is not supported`;
    if ((DNS !== null || Hostname !== "") && !hasImages)
      yield "dns and hostname of a network are supported only for docker";
    yield* separatorRefusals({
      hostname: [Hostname],
      "dns server": DNS?.Servers,
      "dns search": DNS?.Searches,
      "dns option": DNS?.Options,
    });
  }
  for (const { HostNetwork } of portsOf(group))
    if (HostNetwork !== "default") yield `host_network ${quote(HostNetwork)} is not supported`;
  for (const task of group.Tasks)
    yield* taskRefusals(task, namespace).map((reason) => `task ${quote(task.Name)}: ${reason}`);
}

function* refusals(job: JobSpec): Generator<string> {
  if (job.Multiregion !== null) yield "multiregion jobs are not supported";
  if (job.Region !== region) yield `region ${quote(job.Region)} does not exist: the cluster is region ${quote(region)}`;
  for (const group of job.TaskGroups)
    yield* groupRefusals(group, job.Namespace).map((reason) => `group ${quote(group.Name)}: ${reason}`);
  for (const path of job.droppedFields ?? []) if (!isOptionalField(path)) yield `field ${path} is not supported`;
}

function* droppedTaskSettings(task: Task): Generator<string> {
  const { LogConfig, Identity, Config } = task;
  for (const name of driverConfig(task).cap_drop)
    if (!["ALL", ...capabilityNames].includes(capabilityName(name)))
      yield `cap_drop: unknown capability ${quote(name)}`;
  if (LogConfig.Disabled) yield "logs cannot be disabled";
  if (Identity?.Env === true || Identity?.File === true)
    yield "the identity block is not supported: tasks get no token";
  for (const logging of [Config["logging"]].flat().filter(isFields)) {
    const type = logging["type"] ?? logging["driver"] ?? "json-file";
    if (type !== "json-file" && type !== "local") yield `logging to ${JSON.stringify(type)} is not supported`;
  }
}

/** Earlier releases registered these with a warning. */
function* droppedSettings(job: JobSpec): Generator<string> {
  for (const group of job.TaskGroups)
    for (const task of group.Tasks)
      yield* droppedTaskSettings(task).map(
        (reason) => `group ${quote(group.Name)}: task ${quote(task.Name)}: ${reason}`,
      );
  for (const path of job.droppedFields ?? [])
    if (/\.(PropagationMode|Chown|SecretsMB)$/i.test(path)) yield `field ${path} is not supported`;
}

/** Why a job is invalid or, if it is valid, why it cannot run here. It may keep the settings that a `registered` version runs without. */
export function jobProblems(job: JobSpec, registered?: JobSpec): readonly string[] {
  const errors = [...jobErrors(job)];
  if (errors.length > 0) return errors;
  const reasons = [...refusals(job)];
  if (reasons.length > 0) return reasons;
  const dropped = [...droppedSettings(job)];
  if (dropped.length === 0 || registered === undefined) return dropped;
  const kept = new Set(droppedSettings(registered));
  return dropped.filter((reason) => !kept.has(reason));
}

/** Throws unless the job can be registered. */
export function checkJob(job: JobSpec, registered?: JobSpec): void {
  const problems = jobProblems(job, registered);
  if (problems.length > 0) fail(500, errorList(problems));
}

function* isolationWarnings(task: Task): Generator<string> {
  const { cap_add } = driverConfig(task);
  if (task.Driver !== "exec") return;
  yield "driver exec has no chroot and no PID or IPC namespace: the task sees the node's files and processes";
  const powerful = cap_add.filter((name) => capabilityName(name) !== harmlessCapability);
  if (powerful.length > 0) yield `cap_add: ${powerful.join(", ")} is granted only on nodes with --processes own-user`;
}

function* taskWarnings(task: Task): Generator<string> {
  const { Config, LogConfig, Resources } = task;
  yield* isolationWarnings(task);
  for (const option of ignoredOptions) if (option in Config) yield `option ${quote(option)} has no effect`;
  if (LogConfig.MaxFiles !== 10 || LogConfig.MaxFileSizeMB !== 10)
    yield "the logs block has no effect: the node rotates all logs alike";
  if (Resources.Cores > 0) yield "cores are reserved but not pinned";
}

function* groupWarnings(group: TaskGroup): Generator<string> {
  const { Update, Count } = group;
  if (Update !== null && Count > 1 && Update.MaxParallel > Count)
    yield `Update max parallel count is greater than task group count (${Update.MaxParallel} > ${Count}). A destructive change would result in the simultaneous replacement of all allocations.`;
  if (group.EphemeralDisk.Migrate) yield "the ephemeral disk is kept on the same node but not copied to another";
  if (networksOf(group).some(({ MBits }) => MBits > 0))
    yield "mbits has been deprecated as of Nomad 0.12.0. Please remove mbits from the network block";

  for (const task of group.Tasks) yield* taskWarnings(task).map((warning) => `task ${quote(task.Name)}: ${warning}`);
}

/** The `Warnings` field of a response; empty if there are none. */
export function jobWarningList(job: JobSpec): readonly string[] {
  const warnings = job.TaskGroups.flatMap((group) => {
    const found = [...groupWarnings(group)];
    return found.length === 0 ? [] : [`Group ${quote(group.Name)} has warnings: ${errorList(found)}`];
  });
  for (const path of job.droppedFields ?? []) if (isOptionalField(path)) warnings.push(`field ${path} has no effect`);
  if (job.Periodic?.Spec) warnings.push("cron is deprecated and may be removed in a future release. Use crons instead");
  return warnings;
}

/** The warnings as Nomad's API words them. */
export function jobWarnings(job: JobSpec, more: readonly string[] = []): string {
  const warnings = [...jobWarningList(job), ...more];
  if (warnings.length === 0) return "";
  return `${warnings.length} warning${warnings.length === 1 ? "" : "s"}:\n${warnings.map((one) => `\n* ${one}`).join("")}`;
}
