/** The rules of the job specification that involve several fields: shorthands and inheritance. */
import type { PlainValue } from "@revoada/fabric";
import { HclError, type ScopedBlock } from "@revoada/format/hcl";
import { asString } from "@revoada/format/internal/hcl";
import { checkJobSize } from "../job/limits.ts";
import type { ApiObject } from "./schema.ts";

const objects = (list: PlainValue | undefined): readonly ApiObject[] => (list ?? []) as readonly ApiObject[];
const orNull = (list: readonly ApiObject[]): PlainValue => (list.length === 0 ? null : list);

/** Expands shorthands such as `version = ">= 1"` to an operator and its operand. */
export function finishConstraint({ LTarget = "", RTarget = "", Operand, ...shorthands }: ApiObject): ApiObject {
  const [operator, value = null] =
    Object.entries(shorthands).findLast(([, given]) => given !== null && given !== "") ?? [];
  if (operator === undefined) return { LTarget, RTarget, Operand: Operand || "=" };
  if (operator === "distinct_property") return { LTarget: value, RTarget, Operand: operator };
  return { LTarget, RTarget: asString(value), Operand: operator };
}

export function finishAffinity({ Weight = null, ...constraint }: ApiObject): ApiObject {
  return { ...finishConstraint(constraint), Weight };
}

export function finishNetwork(network: ApiObject): ApiObject {
  const ports = [...objects(network["ReservedPorts"]), ...objects(network["DynamicPorts"])];
  const { reserved = [], dynamic = [] } = Object.groupBy(ports, ({ Value }) =>
    Number(Value) > 0 ? "reserved" : "dynamic",
  );
  return { ...network, ReservedPorts: orNull(reserved), DynamicPorts: orNull(dynamic) };
}

export function finishPeriodic(periodic: ApiObject): ApiObject {
  return { ...periodic, SpecType: (periodic["Spec"] ?? periodic["Specs"]) === null ? null : "cron" };
}

/** A group's policy is horizontal. A task's policy is vertical, and its label names the resource. */
export function finishScaling({ resource, ...policy }: ApiObject, { range }: ScopedBlock): ApiObject {
  const Type = resource === undefined ? "horizontal" : `vertical_${asString(resource).toLowerCase()}`;
  if (!["horizontal", "vertical_cpu", "vertical_mem"].includes(Type))
    throw new HclError(range, "Invalid scaling policy name", 'Expected "cpu" or "mem".');
  if (policy["Type"] !== "" && policy["Type"] !== Type)
    throw new HclError(range, "Invalid scaling policy type", `Expected "${Type}".`);
  return { ...policy, Type };
}

export function finishTask(task: ApiObject): ApiObject {
  const identities = objects(task["Identities"]);
  const Identity = identities.find(({ Name }) => Name === "" || Name === "default");
  return Identity === undefined
    ? task
    : { ...task, Identity, Identities: identities.filter((other) => other !== Identity) };
}

/** Passes `vault` and `secret` blocks down to the tasks. */
export function finishGroup({ vault = null, secrets, ...group }: ApiObject): ApiObject {
  checkJobSize(objects(group["Tasks"]).map(() => secrets));
  const tasks = objects(group["Tasks"]).map((task) => ({
    ...task,
    Vault: task["Vault"] ?? vault,
    Secrets: orNull([...objects(task["Secrets"]), ...objects(secrets)]),
  }));
  return { ...group, Tasks: orNull(tasks) };
}

/** Names the job after its label, and gives each task outside a group a group of its own. */
export function finishJob({ label = "", tasks, vault = null, secrets = null, ...job }: ApiObject): ApiObject {
  const implied = objects(tasks).map((task) => ({ Name: task["Name"] ?? "", Tasks: [task] }));
  checkJobSize([...implied, ...objects(job["TaskGroups"]).flatMap(({ Tasks }) => objects(Tasks))].map(() => secrets));
  const groups = [...implied, ...objects(job["TaskGroups"])].map((group) => finishGroup({ ...group, vault, secrets }));
  return { ...job, ID: job["ID"] ?? label, Name: job["Name"] ?? label, TaskGroups: orNull(groups) };
}
