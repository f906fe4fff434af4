// The rules that make a job invalid in Nomad, with its messages and their nesting.
import { constants } from "node:os";
import { posix } from "node:path";
import { messageOf } from "@revoada/utils";
import { errorList, quote } from "../errors.ts";
import { formatDuration, second } from "../time.ts";
import { constraintErrors } from "./constraints.ts";
import { expressionsOf, parseCron } from "./cron.ts";
import { disconnectErrors, olderDisconnectErrors } from "./disconnect.ts";
import { maxCount } from "./limits.ts";
import { isBatch, isSystem, portsOf, servicesOf } from "./spec.ts";
import type {
  Action,
  Artifact,
  Check,
  JobSpec,
  MigrateStrategy,
  Periodic,
  ReschedulePolicy,
  Resources,
  RestartPolicy,
  Secret,
  Service,
  Spread,
  Task,
  TaskGroup,
  Template,
  UpdateStrategy,
} from "./types.ts";
import { claimErrors } from "./volumes.ts";

type Errors = Generator<string>;

function* nested(errors: Errors, prefix = ""): Errors {
  const messages = [...errors];
  if (messages.length > 0) yield prefix + errorList(messages);
}

function* numbered<Item>(noun: string, items: readonly Item[], errorsOf: (item: Item) => Errors): Errors {
  for (const [index, item] of items.entries())
    yield* nested(errorsOf(item), `${noun} ${index + 1} validation failed: `);
}

function* nameErrors(items: readonly { readonly Name: string }[], noun: string, short: string): Errors {
  for (const [index, { Name }] of items.entries()) {
    const first = items.findIndex((item) => item.Name === Name);
    if (Name === "") yield `${noun} ${index + 1} missing name`;
    else if (first < index) yield `${noun} ${index + 1} redefines '${Name}' from ${short} ${first + 1}`;
  }
}

/** True if a path relative to a task's directory leaves the allocation's directory. */
const escapes = (path: string): boolean => posix.join("task", path).startsWith("..");

export function isSignal(name: string): boolean {
  return Object.hasOwn(constants.signals, name.toUpperCase());
}

function* spreadErrors({ Attribute, Weight, SpreadTarget }: Spread): Errors {
  if (Attribute === "") yield "Missing spread attribute";
  if (Weight <= 0 || Weight > 100) yield "Spread block must have a positive weight from 0 to 100";
  const sum = SpreadTarget.reduce((total, { Percent }) => total + Percent, 0);
  if (sum > 100) yield `Sum of spread target percentages must not be greater than 100%; got ${sum}%`;
}

function* placementErrors(job: JobSpec, block: JobSpec | TaskGroup | Task): Errors {
  const spreads = "Spreads" in block ? block.Spreads : [];
  yield* numbered("Constraint", block.Constraints, constraintErrors);
  if (job.Type === "system" && block.Affinities.length > 0) yield "System jobs may not have an affinity block";
  yield* numbered("Affinity", block.Affinities, function* (affinity) {
    yield* constraintErrors(affinity);
    if (affinity.Weight === 0) yield "Affinity weight cannot be zero";
    if (Math.abs(affinity.Weight) > 100) yield "Affinity weight must be within the range [-100,100]";
  });
  if (job.Type === "system" && spreads.length > 0) yield "System jobs may not have a spread block";
  yield* numbered("Spread", spreads, spreadErrors);
}

function* restartErrors({ Mode, Attempts, Interval, Delay }: RestartPolicy): Errors {
  if (Mode !== "delay" && Mode !== "fail") yield `Unsupported restart mode: ${quote(Mode)}`;
  if (Attempts === 0 && Mode !== "fail") yield `Restart policy ${quote(Mode)} with 0 attempts is ambiguous`;
  if (Interval < 5 * second) yield `Interval can not be less than 5s (got ${formatDuration(Interval)})`;
  if (Attempts * Delay > Interval)
    yield `Nomad can't restart the TaskGroup ${Attempts} times in an interval of ${formatDuration(Interval)} with a delay of ${formatDuration(Delay)}`;
}

function* rescheduleErrors({
  Attempts,
  Unlimited,
  Interval,
  Delay,
  DelayFunction,
  MaxDelay,
}: ReschedulePolicy): Errors {
  if (Attempts <= 0 && !Unlimited) return;
  if (Attempts > 0 && Interval <= 0) yield "Interval must be a non zero value if Attempts > 0";
  if (Attempts > 0 && Unlimited) {
    yield `Reschedule Policy with Attempts = ${Attempts}, Interval = ${formatDuration(Interval)}, and Unlimited = true is ambiguous`;
    yield "If Attempts >0, Unlimited cannot also be set to true";
  }
  if (Delay < 5 * second) yield `Delay cannot be less than 5s (got ${formatDuration(Delay)})`;
  if (!["constant", "exponential", "fibonacci"].includes(DelayFunction))
    yield `Invalid delay function ${quote(DelayFunction)}, must be one of ["constant" "exponential" "fibonacci"]`;
  if (DelayFunction !== "constant" && MaxDelay < Delay)
    yield `Max Delay cannot be less than Delay ${formatDuration(Delay)} (got ${formatDuration(MaxDelay)})`;
  if (!Unlimited && Interval < 15 * second) yield `Interval cannot be less than 15s (got ${formatDuration(Interval)})`;
}

function* updateErrors(update: UpdateStrategy): Errors {
  const { HealthCheck, MaxParallel, Canary, MinHealthyTime, HealthyDeadline, ProgressDeadline, Stagger } = update;
  const [healthy, deadline, progress] = [MinHealthyTime, HealthyDeadline, ProgressDeadline].map(formatDuration);
  if (!["checks", "task_states", "manual"].includes(HealthCheck))
    yield `Invalid health check given: ${quote(HealthCheck)}`;
  if (MaxParallel < 0) yield `Max parallel can not be less than zero: ${MaxParallel} < 0`;
  if (Canary < 0) yield `Canary count can not be less than zero: ${Canary} < 0`;
  if (Canary > maxCount) yield `Canary count can not exceed ${maxCount}`;
  if (Canary === 0 && update.AutoPromote) yield "Auto Promote requires a Canary count greater than zero";
  if (MinHealthyTime < 0) yield `Minimum healthy time may not be less than zero: ${healthy}`;
  if (HealthyDeadline <= 0) yield `Healthy deadline must be greater than zero: ${deadline}`;
  if (ProgressDeadline < 0) yield `Progress deadline must be zero or greater: ${progress}`;
  if (MinHealthyTime >= HealthyDeadline)
    yield `Minimum healthy time must be less than healthy deadline: ${healthy} > ${deadline}`;
  if (ProgressDeadline !== 0 && HealthyDeadline >= ProgressDeadline)
    yield `Healthy deadline must be less than progress deadline: ${deadline} > ${progress}`;
  if (Stagger <= 0) yield `Stagger must be greater than zero: ${formatDuration(Stagger)}`;
}

function* migrateErrors({ MaxParallel, HealthCheck, MinHealthyTime, HealthyDeadline }: MigrateStrategy): Errors {
  if (MaxParallel < 0) yield `MaxParallel must be >= 0 but found ${MaxParallel}`;
  if (HealthCheck !== "checks" && HealthCheck !== "task_states") yield `Invalid HealthCheck: ${quote(HealthCheck)}`;
  if (MinHealthyTime > HealthyDeadline) yield "MinHealthyTime must be less than HealthyDeadline";
}

function* networkErrors(group: TaskGroup): Errors {
  const ports = portsOf(group);
  for (const [index, { Label, Value, To }] of ports.entries()) {
    const earlier = ports.slice(0, index);
    if (earlier.some((port) => port.Label === Label)) yield `Port label ${Label} already in use by taskgroup network`;
    const holder = earlier.find((port) => Value !== 0 && port.Value === Value);
    if (holder !== undefined) yield `Static port ${Value} already reserved by taskgroup network:${holder.Label}`;
    if (Value < 0) yield `Port ${Label} (${Value}) cannot be negative`;
    if (Value > 65_535) yield `Port ${Label} (${Value}) cannot be greater than 65535`;
    if (To < -1) yield `Port ${quote(Label)} cannot be mapped to negative value ${To}`;
    if (To > 65_535) yield `Port ${quote(Label)} cannot be mapped to a port (${To}) greater than 65535`;
  }
}

function* checkErrors(check: Check, service: Service): Errors {
  if (check.Type !== "tcp" && check.Type !== "http")
    yield `invalid check type (${quote(check.Type)}), must be one of tcp, http`;
  else if (check.PortLabel === "" && service.PortLabel === "")
    yield `Check ${check.Name} invalid: check requires a port but neither check nor service ${quote(service.Name)} have a port`;
  else if (check.Type === "http" && check.Path === "") yield "http type must have http path";
  else if (check.Interval === 0) yield "missing required value interval. Interval cannot be less than 1s";
  else if (check.Interval < second) yield `interval (${formatDuration(check.Interval)}) cannot be lower than 1s`;
  else if (check.Timeout === 0) yield "missing required value timeout. Timeout cannot be less than 1s";
  else if (check.Timeout < second)
    yield `timeout (${formatDuration(check.Timeout)}) is lower than required minimum timeout 1s`;
}

function* serviceErrors(service: Service, group: TaskGroup): Errors {
  if (!/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i.test(service.Name.replaceAll(/\$\{[\w.-]+\}/g, "x")))
    yield `Service name must be valid per RFC 1123 and can contain only alphanumeric characters or dashes and must be no longer than 63 characters: ${quote(service.Name)}`;
  if (service.Provider === "consul") return;
  if (service.Provider !== "nomad")
    yield `Service provider must be "consul", or "nomad"; not ${quote(service.Provider)}`;
  for (const check of service.Checks) yield* checkErrors(check, service);
  for (const label of new Set([service, ...service.Checks].map(({ PortLabel }) => PortLabel)))
    if (!/^\d*$/.test(label) && !portsOf(group).some((port) => port.Label === label))
      yield `port label ${quote(label)} referenced by services ${service.Name} does not exist`;
}

function* groupServiceErrors(group: TaskGroup): Errors {
  for (const [index, service] of servicesOf(group).entries())
    yield* nested(serviceErrors(service, group), `Service[${index}] ${service.Name} validation failed: `);
}

function* scalingErrors({ Scaling, Count }: TaskGroup): Errors {
  if (Scaling === null) return;
  if (Scaling.Max < 0) yield "Scaling policy invalid: maximum count must be specified and non-negative";
  else if (Scaling.Max < Scaling.Min) yield "Scaling policy invalid: maximum count must not be less than minimum count";
  if (Scaling.Min < 0) yield "Scaling policy invalid: minimum count must be specified and non-negative";
  if (Count > Scaling.Max)
    yield "Scaling policy invalid: task group count must not be greater than maximum count in scaling policy";
  if (Count < Scaling.Min)
    yield "Scaling policy invalid: task group count must not be less than minimum count in scaling policy";
}

function* minimumErrors({ CPU, Cores, MemoryMB }: Resources): Errors {
  if (CPU < 0 || (CPU === 0 && Cores <= 0)) yield `minimum CPU value is 1; got ${CPU}`;
  if (Cores < 0) yield `minimum Cores value is 0; got ${Cores}`;
  if (MemoryMB < 10) yield `minimum MemoryMB value is 10; got ${MemoryMB}`;
}

function* resourceErrors(resources: Resources): Errors {
  const { CPU, Cores, MemoryMB, MemoryMaxMB } = resources;
  if (CPU > 0 && Cores > 0) yield "Task can only ask for 'cpu' or 'cores' resource, not both.";
  yield* nested(minimumErrors(resources));

  if (MemoryMaxMB !== 0 && MemoryMaxMB < MemoryMB)
    yield `MemoryMaxMB value (${MemoryMaxMB}) should be larger than MemoryMB value (${MemoryMB})`;
}

function* templateErrors(template: Template): Errors {
  const { SourcePath, EmbeddedTmpl, DestPath, ChangeMode, ChangeSignal, Perms } = template;
  if (SourcePath === "" && EmbeddedTmpl === "") yield "Must specify a source path or have an embedded template";
  if (DestPath === "") yield "Must specify a destination for the template";
  if (escapes(DestPath)) yield "destination escapes allocation directory";
  if (!["noop", "signal", "script", "restart"].includes(ChangeMode))
    yield "Invalid change mode. Must be one of the following: noop, signal, script, restart";
  if (ChangeMode === "signal" && template.Envvars) yield "cannot use signals with env var templates";
  if (ChangeSignal !== "" && !isSignal(ChangeSignal)) yield `invalid signal ${quote(ChangeSignal)}`;
  if (ChangeMode === "script" && template.ChangeScript === null)
    yield "must specify change script configuration value when change mode is script";
  if (template.Splay < 0) yield "Must specify positive splay value";
  if (!/^[0-7]{1,4}$/.test(Perms)) yield `Failed to parse ${quote(Perms)} as octal`;
}

function* artifactErrors({ GetterSource, GetterMode, RelativeDest }: Artifact): Errors {
  if (GetterSource === "") yield "source must be specified";
  if (!["any", "file", "dir"].includes(GetterMode))
    yield `invalid artifact mode ${quote(GetterMode)}; must be one of: any, file, dir`;
  if (escapes(RelativeDest)) yield "destination escapes allocation directory";
}

function* secretErrors({ Name, Provider, Path }: Secret): Errors {
  if (!/^\w{1,128}$/.test(Name)) yield "secret name must match regex ^[a-zA-Z0-9_]{1,128}$";
  if (Provider === "") yield "secret provider cannot be empty";
  if (Path === "") yield "secret path cannot be empty";
}

function* actionErrors({ Name, Command }: Action): Errors {
  if (Command === "") yield "command cannot be empty";
  if (!/^\S{1,128}$/.test(Name) || Name.includes("\0")) yield `invalid name ${quote(Name)}`;
}

function* taskErrors(job: JobSpec, group: TaskGroup, task: Task): Errors {
  const { Name, Lifecycle, LogConfig, KillSignal } = task;
  if (Name === "") yield "Missing task name";
  if (/[/\\]/.test(Name)) yield "Task name cannot include slashes";
  if (Name.includes("\0")) yield "Task name cannot include null characters";
  if ([".", "..", "alloc"].includes(Name)) yield `Task name ${quote(Name)} is reserved`;
  if (task.Driver === "") yield "Missing task driver";
  if (task.KillTimeout < 0) yield "KillTimeout must be a positive value";
  if (task.ShutdownDelay < 0) yield "ShutdownDelay must be a positive value";
  if (KillSignal !== "" && !isSignal(KillSignal)) yield `invalid signal ${quote(KillSignal)}`;
  yield* nested(resourceErrors(task.Resources));
  yield* placementErrors(job, task);
  const logsMB = LogConfig.MaxFiles * LogConfig.MaxFileSizeMB;
  if (logsMB >= group.EphemeralDisk.SizeMB)
    yield `log storage (${logsMB} MB) must be less than requested disk capacity (${group.EphemeralDisk.SizeMB} MB)`;
  yield* numbered("Artifact", task.Artifacts, artifactErrors);
  yield* numbered("Template", task.Templates, templateErrors);
  yield* numbered("Secret", task.Secrets ?? [], secretErrors);
  yield* numbered("Action", task.Actions ?? [], actionErrors);
  for (const [what, blocks = []] of [
    ["Secret", task.Secrets],
    ["Action", task.Actions],
  ] as const)
    for (const [name, same] of Map.groupBy<string, Secret | Action>(blocks, (block) => block.Name))
      if (same.length > 1) yield `${what} ${quote(name)} is duplicate`;
  if (escapes(`local/${task.DispatchPayload?.File}`))
    yield "Dispatch Payload validation failed: destination escapes allocation directory";
  if (Lifecycle !== null && !["prestart", "poststart", "poststop"].includes(Lifecycle.Hook))
    yield `Lifecycle validation failed: invalid hook: ${Lifecycle.Hook}`;
  for (const [index, { Volume }] of task.VolumeMounts.entries())
    if (!Object.hasOwn(group.Volumes, Volume)) yield `Volume Mount (${index}) references undefined volume ${Volume}`;
}

function* groupErrors(job: JobSpec, group: TaskGroup): Errors {
  const { Tasks, Update, Migrate, ReschedulePolicy: reschedule } = group;
  if (group.Name === "") yield "Missing task group name";
  if (group.Count < 0) yield "Task group count can't be negative";
  if (group.Count > maxCount) yield `Task group count can't exceed ${maxCount}`;
  // Nomad adds the task of a Connect gateway itself. Such a group is refused later, with a better reason.
  if (Tasks.length === 0 && group.Services.every(({ Connect }) => Connect === null))
    yield "Missing tasks for task group";
  yield* olderDisconnectErrors(job, group);
  yield* claimErrors(job, group);
  yield* disconnectErrors(job, group);
  yield* placementErrors(job, group);
  yield* nested(restartErrors(group.RestartPolicy));
  if (reschedule !== null && isSystem(job)) yield "System jobs should not have a reschedule policy";
  else if (reschedule !== null) yield* nested(rescheduleErrors(reschedule));
  if (group.EphemeralDisk.SizeMB < 10) yield `minimum DiskMB value is 10; got ${group.EphemeralDisk.SizeMB}`;
  if (Update !== null && isBatch(job)) yield `Job type ${quote(job.Type)} does not allow update block`;
  if (Update !== null) yield* nested(updateErrors(Update));
  if (Migrate !== null && job.Type !== "service") yield `Job type ${quote(job.Type)} does not allow migrate block`;
  else if (Migrate !== null) yield* nested(migrateErrors(Migrate));
  yield* nameErrors(Tasks, "Task", "task");
  if (Tasks.filter((task) => task.Leader).length > 1) yield "Only one task may be marked as leader";
  if (Tasks.length > 0 && Tasks.every((task) => task.Lifecycle !== null))
    yield `Task group ${group.Name} must have at least one main task`;
  yield* nested(networkErrors(group), "Task group network validation failed: ");
  yield* nested(groupServiceErrors(group), "Task group service validation failed: ");
  yield* nested(scalingErrors(group), "Task group scaling policy validation failed: ");
  for (const task of Tasks) yield* nested(taskErrors(job, group, task), `Task ${task.Name} validation failed: `);
}

function* periodicErrors(periodic: Periodic): Errors {
  const { Enabled, Spec, Specs, SpecType, TimeZone } = periodic;
  if (!Enabled) return;
  if (Spec !== "" && Specs.length > 0) yield "Only cron or crons may be used";
  if (expressionsOf(periodic).length === 0) yield "Must specify a spec";
  try {
    Intl.DateTimeFormat("en", { timeZone: TimeZone });
  } catch {
    yield `Invalid time zone ${quote(TimeZone)}: unknown time zone ${TimeZone}`;
  }
  if (SpecType !== "cron") yield `Unknown periodic specification type ${quote(SpecType)}`;
  for (const expression of expressionsOf(periodic)) {
    try {
      parseCron(expression);
    } catch (error) {
      yield `Invalid cron spec ${quote(expression)}: ${messageOf(error)}`;
    }
  }
}

function* parameterErrors({ Payload, MetaRequired, MetaOptional }: NonNullable<JobSpec["ParameterizedJob"]>): Errors {
  if (!["optional", "required", "forbidden"].includes(Payload)) yield `Unknown payload requirement: ${quote(Payload)}`;
  const both = [...new Set(MetaRequired).intersection(new Set(MetaOptional))];
  if (both.length > 0)
    yield `Required and optional meta keys should be disjoint. Following keys exist in both: [${both.join(" ")}]`;
}

/** Yields every reason why a job is invalid. */
export function* jobErrors(job: JobSpec): Generator<string> {
  if (job.ID === "") yield "Missing job ID";
  if (job.ID.includes(" ")) yield "Job ID contains a space";
  if (job.ID.includes("\0")) yield "Job ID contains a null character";
  if (job.Name === "") yield "Missing job name";
  if (job.Type !== "service" && !isBatch(job) && !isSystem(job)) yield `Invalid job type: ${quote(job.Type)}`;
  if (job.Datacenters.includes("")) yield "Job datacenter must be non-empty string";
  if (job.TaskGroups.length === 0) yield "Missing job task groups";
  const total = job.TaskGroups.reduce((sum, { Count }) => sum + Count, 0);
  if (total > maxCount && job.TaskGroups.length > 1) yield `Total count of task groups can't exceed ${maxCount}`;
  yield* placementErrors(job, job);
  yield* nameErrors(job.TaskGroups, "Job task group", "group");
  for (const { Name, Count } of job.TaskGroups)
    if (job.Type === "system" && Count > 1)
      yield `Job task group ${Name} has count ${Count}. Count cannot exceed 1 with system scheduler`;
  for (const group of job.TaskGroups)
    yield* nested(groupErrors(job, group), `Task group ${group.Name} validation failed: `);
  if (job.Periodic !== null) {
    if (!isBatch(job)) yield 'Periodic can only be used with "batch" or "sysbatch" scheduler';
    yield* nested(periodicErrors(job.Periodic));
  }
  if (job.ParameterizedJob !== null) {
    if (!isBatch(job)) yield 'Parameterized job can only be used with "batch" or "sysbatch" scheduler';
    yield* nested(parameterErrors(job.ParameterizedJob));
  }
  if (job.Priority < 1 || job.Priority > 100) yield "job priority must be between [1, 100]";
}
