/** When a service starts, and whether it starts again. */
import type { StartDependency } from "@revoada/workload/internal/objects";
import type { Context } from "../context.ts";
import type { Fields } from "../fields.ts";
import { followsAnnotation, profilesAnnotation } from "../names.ts";
import { membersOf, podOwnerOf, replicasOf, type Service } from "../project.ts";
import { healthCheckOf } from "./container.ts";

const completed = "service_completed_successfully";

interface RestartPolicy {
  /** Undefined if the file does not say. */
  readonly when: string | undefined;
  readonly maxAttempts: number | undefined;
}

export function restartPolicyOf({ fields }: Service): RestartPolicy {
  const text = fields.text("restart");
  if (text && !/^(no|always|unless-stopped|on-failure(:\d+)?)$/.test(text))
    fields.refuse("restart", `expected no, always, unless-stopped or on-failure, got "${text}"`);
  const [written, attempts] = text?.split(":") ?? [];
  const policy = fields.child("deploy").child("restart_policy");
  const condition = policy.text("condition");
  const when = condition === "none" ? "no" : (condition ?? written);
  return { when, maxAttempts: policy.number("max_attempts") || Number(attempts) || undefined };
}

/** Whether a service must end before anything goes on. `restart` says nothing of that: servers have `no` too. */
export function isOneShot({ services, settings }: Context, { name, isJob }: Service): boolean {
  if (isJob) return true;
  const stated = settings.get(`services.${name}.one-shot`);
  if (stated !== undefined) return stated === "true";
  const waits = [...services.values()].flatMap((other) => other.fields.named("depends_on").get(name) ?? []);
  return waits.some((wait) => wait.text("condition") === completed);
}

/** The value of the annotation `revoada.dev/restart`. The containers of a shared pod cannot end one by one. */
export function restartOf(context: Context, owner: Service): string {
  const members = membersOf(context, owner);
  if (members.length === 1) {
    const { when = "no", maxAttempts } = restartPolicyOf(owner);
    return when === "on-failure" && maxAttempts !== undefined ? `${when}:${maxAttempts}` : when;
  }
  for (const member of members) {
    const { when = "no" } = restartPolicyOf(member);
    if (when === "no" || when === "on-failure")
      member.fields.warn("restart", `${when} acts as always in a pod that network_mode shares`);
  }
  return "always";
}

/** What `start` and `restart` must know of a service without its file. */
export function relationsOf(context: Context, owner: Service): Readonly<Record<string, string>> {
  const waits = membersOf(context, owner).flatMap(({ fields }) => [...fields.named("depends_on")]);
  const followed = waits.flatMap(([name, wait]) => (wait.flag("restart") && context.services.get(name)) || []);
  return {
    [profilesAnnotation]: JSON.stringify(owner.fields.texts("profiles")),
    [followsAnnotation]: JSON.stringify(followed.map((service) => podOwnerOf(context, service).objectName)),
  };
}

function dependencyOf(context: Context, service: Service, name: string, fields: Fields): StartDependency | undefined {
  const condition = fields.text("condition") ?? "service_started";
  const isRequired = fields.flag("required") !== false;
  const other = context.services.get(name);
  if (![completed, "service_started", "service_healthy"].includes(condition))
    return fields.refuse("condition", `${condition} is not supported`);
  if (other === undefined) return isRequired ? fields.refuse("", "there is no such service") : undefined;
  // `run` starts the jobs that a job depends on. As under Docker, a schedule does not.
  if (replicasOf(other) === 0 || other.isJob) return undefined;
  const owner = podOwnerOf(context, service);
  // The node starts the containers of a pod together, unless they have `startsAfterHealthy`.
  if (podOwnerOf(context, other) === owner) return undefined;
  if (owner !== service && waitsForPod(context, other, owner)) {
    const cycle = `${service.name} starts in the pod of ${owner.name}, for which ${name} waits`;
    // Under Docker too, a program that has only started may not answer yet.
    if (condition === "service_started" && !isOneShot(context, other))
      return fields.warn("", `has no effect: ${cycle}`);
    return fields.refuse("", `${cycle}. Remove one of these dependencies`);
  }
  const dependency = { name: podOwnerOf(context, other).objectName, ...(!isRequired && { optional: true }) };
  if (isOneShot(context, other)) return { ...dependency, condition: "completed" };
  if (condition === completed) return fields.refuse("condition", `${name} never completes, as one-shot is false`);
  if (condition === "service_started") return { ...dependency, condition: "started" };
  const { probe, ofImage } = healthCheckOf(other.fields);
  if (probe || ofImage) return { ...dependency, condition: "healthy" };
  return isRequired ? fields.refuse("condition", `the health check of ${name} is disabled`) : undefined;
}

/** Whether the pod of `service` starts after that of `owner`, also by way of others. */
function waitsForPod(context: Context, service: Service, owner: Service): boolean {
  const owners = new Set([podOwnerOf(context, service)]);
  for (const one of owners)
    for (const name of membersOf(context, one).flatMap(({ fields }) => fields.child("depends_on").keys())) {
      const other = context.services.get(name);
      if (other !== undefined) owners.add(podOwnerOf(context, other));
    }
  return owners.has(owner);
}

export function dependenciesOf(context: Context, service: Service): readonly StartDependency[] {
  const dependencies = [...service.fields.named("depends_on")];
  return dependencies.flatMap(([name, fields]) => dependencyOf(context, service, name, fields) ?? []);
}
