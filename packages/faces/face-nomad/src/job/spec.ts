// Questions about a job specification that several layers ask.
import { InvalidValueError } from "@revoada/fabric";
import { type Fields, own } from "../decode.ts";
import type { JobSpec, Network, Port, Service, TaskGroup } from "./types.ts";

export function isBatch({ Type }: Pick<JobSpec, "Type">): boolean {
  return Type === "batch" || Type === "sysbatch";
}

/** True for jobs that run on every node. */
export function isSystem({ Type }: Pick<JobSpec, "Type">): boolean {
  return Type === "system" || Type === "sysbatch";
}

export function isParameterized(job: JobSpec): boolean {
  return job.ParameterizedJob !== null && !job.Dispatched;
}

/** True for periodic and parameterized jobs, which run only through their children. */
export function isParent(job: JobSpec): boolean {
  return job.Periodic !== null || isParameterized(job);
}

export function findGroup(job: JobSpec | undefined, name: string): TaskGroup | undefined {
  return job?.TaskGroups.find((group) => group.Name === name);
}

/** The group's networks, including the deprecated ones under a task's resources. */
export function networksOf(group: TaskGroup): readonly Network[] {
  return [...group.Networks, ...group.Tasks.flatMap((task) => task.Resources.Networks)];
}

export function portsOf(group: TaskGroup): readonly Port[] {
  return networksOf(group).flatMap((network) => [...network.ReservedPorts, ...network.DynamicPorts]);
}

export function servicesOf(group: TaskGroup): readonly Service[] {
  return [...group.Services, ...group.Tasks.flatMap((task) => task.Services)];
}

export function runtimeOf(group: TaskGroup): "cri" | "process" {
  return group.Tasks.some((task) => task.Driver === "docker") ? "cri" : "process";
}

/** Linux passes at most this much in one argument or variable. */
const maxGrowth = 128 * 1024;
const maxTotalGrowth = 4 * 1024 * 1024;

/** Replaces `${name}` and `${env["name"]}`. Unknown names stay, so that a shell can expand them. Throws if the values add too much. */
export function interpolate(text: string, values: Fields<string>): string {
  let growth = 0;
  return text.replaceAll(
    /\$\{(?:env\["([^"]+)"\]|([\w.-]+))\}/g,
    (whole, quoted: string | undefined, plain: string) => {
      const value = own(values, quoted ?? plain) ?? whole;
      growth += value.length - whole.length;
      if (growth > maxGrowth)
        throw new InvalidValueError("interpolation", whole, `at most ${maxGrowth} more characters in a value`);
      return value;
    },
  );
}

/** Like {@link interpolate}, with one more limit for all texts together. */
export function interpolator(values: Fields<string>): (text: string) => string {
  let growth = 0;
  return (text) => {
    const result = interpolate(text, values);
    growth += result.length - text.length;
    if (growth > maxTotalGrowth)
      throw new InvalidValueError("interpolation", text, `at most ${maxTotalGrowth} more characters in all values`);
    return result;
  };
}

/** Matches `text` against a pattern in which `*` stands for any characters. */
export function matchesGlob(pattern: string, text: string): boolean {
  const [head = "", ...parts] = pattern.split("*");
  const tail = parts.pop();
  if (tail === undefined) return pattern === text;
  if (!text.startsWith(head)) return false;
  let offset = head.length;
  for (const part of parts) {
    offset = text.indexOf(part, offset);
    if (offset < 0) return false;
    offset += part.length;
  }
  return text.slice(offset).endsWith(tail);
}

/** The ids of a task's `user`, if they are the same on every node. */
export function numericUser(user: string): { readonly uid: number; readonly gid: number } | undefined {
  const [, uid, gid = uid] = /^(\d+)(?::(\d+))?$/.exec(user.replace(/^root$/, "0").replace(/^nobody$/, "65534")) ?? [];
  return uid === undefined ? undefined : { uid: Number(uid), gid: Number(gid) };
}
