/** A service's limits that a pod has no field for. */
import type { DockerOptions } from "@revoada/workload/internal/objects";
import { compact } from "../compact.ts";
import type { Fields } from "../fields.ts";
import type { Project, Service } from "../project.ts";
import { resourcesOf } from "./resources.ts";

const defaultShares = 1024;
const maxCpuWeight = 100;
const throttles = {
  device_read_bps: "readBps",
  device_write_bps: "writeBps",
  device_read_iops: "readIops",
  device_write_iops: "writeIops",
} as const;

function wholeNumber(fields: Fields, key: string, least: number): number | undefined {
  const value = fields.number(key, least);
  if (value === undefined || Number.isSafeInteger(value)) return value;
  return fields.refuse(key, `expected a whole number, got ${value}`);
}

/** Docker takes 0 and -1 as no limit. */
function pidsLimitOf(fields: Fields): number | undefined {
  const ofDeploy = wholeNumber(fields.child("deploy").child("resources").child("limits"), "pids", -1);
  return [ofDeploy, wholeNumber(fields, "pids_limit", -1)].find((limit = 0) => limit > 0);
}

function cpusetOf(fields: Fields): string | undefined {
  const text = fields.text("cpuset");
  if (!text || /^\d+(-\d+)?(,\d+(-\d+)?)*$/.test(text)) return text || undefined;
  return fields.refuse("cpuset", `expected processors such as 0-2,5, got "${text}"`);
}

function memorySwapOf(fields: Fields): number | undefined {
  const bytes = wholeNumber(fields, "memswap_limit", -1);
  const memoryBytes = Number(resourcesOf(fields).limits?.["memory"] ?? 0);
  if (!bytes || (bytes === -1 && memoryBytes === 0)) return undefined;
  if (bytes === -1 || (memoryBytes > 0 && bytes >= memoryBytes)) return bytes;
  return fields.refuse(
    "memswap_limit",
    "counts memory and swap together, so it needs a mem_limit that is not above it",
  );
}

function ioLimitsOf(service: Fields): DockerOptions["ioLimits"] {
  const limits: Record<string, Record<string, number>> = {};
  for (const [key, name] of Object.entries(throttles))
    for (const fields of service.child("blkio_config").list(key)) {
      // Compose prints these two with capitals.
      const path = fields.text("Path") ?? fields.text("path") ?? "";
      const rate = wholeNumber(fields, "Rate", 0) ?? wholeNumber(fields, "rate", 0);
      if (!path.startsWith("/dev/")) fields.refuse("", `expected the path of a block device, got "${path}"`);
      if (rate) (limits[path] ??= {})[name] = rate;
    }
  return limits;
}

const sharesOf = ({ fields }: Service): number => fields.number("cpu_shares") || defaultShares;
const oomScoreOf = ({ fields }: Service): number => Math.min(1000, wholeNumber(fields, "oom_score_adj", -1000) ?? 0);

/** A pod starts with the lowest priority that there is. So the project's least favoured service stays there, and the others rise above it. */
function prioritiesOf({ services }: Project, service: Service): DockerOptions {
  const all = [...services.values()];
  const cpuWeight = Math.min(maxCpuWeight, Math.round(sharesOf(service) / Math.min(...all.map(sharesOf))));
  const oomScoreDiscount = Math.max(...all.map(oomScoreOf)) - oomScoreOf(service);
  return { ...(cpuWeight > 1 && { cpuWeight }), ...(oomScoreDiscount > 0 && { oomScoreDiscount }) };
}

export function limitsOf(project: Project, service: Service): DockerOptions {
  const { fields } = service;
  return compact({
    pidsLimit: pidsLimitOf(fields),
    cpuset: cpusetOf(fields),
    memorySwapBytes: memorySwapOf(fields),
    ioLimits: ioLimitsOf(fields),
    ...prioritiesOf(project, service),
  });
}
