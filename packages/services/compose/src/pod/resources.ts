import { isRecord } from "@revoada/utils";
import type { DockerOptions, ResourceRequirements } from "@revoada/workload/internal/objects";
import { compact } from "../compact.ts";
import type { Fields } from "../fields.ts";

const limitNames =
  "core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime sigpending stack".split(" ");

/** Docker takes 0 and -1 as no limit. */
const firstSet = (...values: readonly (number | undefined)[]): number => values.find((one = 0) => one > 0) ?? 0;

function gpuCount(request: Fields): number {
  const driver = request.text("driver") ?? "nvidia";
  if (driver !== "nvidia") request.refuse("driver", `${driver} is not supported: use devices`);
  // `gpuVariablesOf` passes them on.
  request.take("capabilities");
  const count = firstSet(request.number("count", -1), 1);
  request.warn("", `asks for ${count} of nvidia.com/gpu, which needs NVIDIA's device plugin`);
  return count;
}

/** The entries of `gpus` and of the reserved devices. */
export function gpuRequestsOf(fields: Fields): readonly Fields[] {
  return [...fields.list("gpus"), ...fields.child("deploy").child("resources").child("reservations").list("devices")];
}

/** Docker tells NVIDIA's runtime through a variable which parts of the driver a container gets. */
export function gpuVariablesOf(fields: Fields): readonly (readonly [string, string])[] {
  const asked = gpuRequestsOf(fields).flatMap((request) => request.texts("capabilities"));
  const parts = [...new Set(asked)].filter((name) => !["gpu", "nvidia"].includes(name));
  return parts.length === 0 ? [] : [["NVIDIA_DRIVER_CAPABILITIES", parts.join(",")]];
}

export function resourcesOf(fields: Fields): ResourceRequirements {
  const resources = fields.child("deploy").child("resources");
  const most = resources.child("limits");
  const least = resources.child("reservations");
  const quota = (fields.number("cpu_quota", -1) ?? 0) / (fields.number("cpu_period") || 100_000);
  const limits: Record<string, string> = {};
  const requests: Record<string, string> = {};
  const set = (name: string, unit: string, limit: number, request: number): void => {
    if (limit > 0 && request > limit) fields.refuse("", `reserves more ${name} than its limit`);
    if (limit > 0) limits[name] = `${Math.round(limit)}${unit}`;
    // Without a request, Kubernetes would reserve the whole limit.
    if (limit > 0 || request > 0) requests[name] = request > 0 ? `${Math.round(request)}${unit}` : "0";
  };
  const cpus = firstSet(most.number("cpus"), fields.number("cpus"), quota);
  set("cpu", "m", 1000 * cpus, 1000 * firstSet(least.number("cpus")));
  const memoryBytes = firstSet(most.number("memory"), fields.number("mem_limit", -1));
  set("memory", "", memoryBytes, firstSet(least.number("memory"), fields.number("mem_reservation")));
  const gpus = gpuRequestsOf(fields).reduce((sum, one) => sum + gpuCount(one), 0);
  set("nvidia.com/gpu", "", gpus, gpus);
  return compact({ limits, requests });
}

export function ulimitsOf(service: Fields): DockerOptions["ulimits"] {
  const fields = service.child("ulimits");
  const entries = fields.keys().map((name) => {
    if (!limitNames.includes(name)) fields.refuse(name, `is no limit; there are ${limitNames.join(", ")}`);
    // Compose leaves out a 0.
    const read = (key: string): number =>
      (isRecord(fields.take(name)) ? fields.child(name).number(key, -1) : fields.number(name, -1)) ?? 0;
    const soft = read("soft");
    const hard = read("hard");
    if (hard !== -1 && (soft === -1 || soft > hard)) fields.refuse(name, `soft ${soft} is above hard ${hard}`);
    return [name, { soft, hard }] as const;
  });
  return Object.fromEntries(entries);
}
