import { InvalidValueError, type ServedFaceSettings } from "@revoada/fabric";
import { FieldReader } from "@revoada/fabric/util";
import { type AddressRange, parseAddressRange } from "./admission/service-addresses.ts";
import { defaultLimits, type ServerLimits } from "./http/limits.ts";

export interface KubernetesSettings {
  readonly host: string;
  readonly port: number;
  readonly limits: ServerLimits;
  /** Additional names and addresses for the serving certificate. */
  readonly names: readonly string[];
  /** The range of cluster IPs. */
  readonly serviceRange: AddressRange;
  /** The path of the audit log, which is off by default. */
  readonly auditLog?: string;
}

const defaultListen = "127.0.0.1:6443";
const defaultServiceRange = "10.96.0.0/16";

function parseListen(value: unknown, path: string): { readonly host: string; readonly port: number } {
  const [, bracketed, plain, port] = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(String(value)) ?? [];
  const host = bracketed ?? plain;
  if (typeof value !== "string" || host === undefined || Number(port) > 65_535)
    throw new InvalidValueError(path, value, "host:port, such as 127.0.0.1:6443");
  return { host, port: Number(port) };
}

/** Validates the settings of the face. Throws `FABRIC_INVALID_VALUE`. */
export function parseSettings(given: ServedFaceSettings): KubernetesSettings {
  const fields = new FieldReader(given, "faces[@revoada/face-k8s]");
  const listen = parseListen(fields.take("listen") ?? defaultListen, fields.at("listen"));
  const givenNames = fields.take("names") ?? [];
  const names = typeof givenNames === "string" ? givenNames.split(",") : givenNames;
  if (!Array.isArray(names) || names.some((name) => typeof name !== "string" || name === ""))
    throw new InvalidValueError(fields.at("names"), names, "a list of DNS names and IP addresses");
  const serviceRange = fields.take("serviceRange") ?? defaultServiceRange;
  const range = parseAddressRange(serviceRange);
  if (range === undefined)
    throw new InvalidValueError(
      fields.at("serviceRange"),
      serviceRange,
      "an IPv4 network of 4 addresses to a /8, such as 10.96.0.0/16",
    );
  const auditLog = fields.take("auditLog");
  if (auditLog !== undefined && (typeof auditLog !== "string" || auditLog === ""))
    throw new InvalidValueError(fields.at("auditLog"), auditLog, "a path");
  const limit = (name: string, fallback: number): number => {
    const value = fields.take(name) ?? fallback;
    // Settings from a `--face` flag are strings.
    const count = typeof value === "string" ? Number(value) : value;
    if (typeof count === "number" && Number.isSafeInteger(count) && count > 0) return count;
    throw new InvalidValueError(fields.at(name), value, "a positive integer");
  };
  const limits = {
    ...defaultLimits,
    reads: limit("maxReads", defaultLimits.reads),
    writes: limit("maxWrites", defaultLimits.writes),
  };
  fields.finish();
  return {
    ...listen,
    limits,
    names: names as readonly string[],
    serviceRange: range,
    ...(auditLog === undefined ? {} : { auditLog }),
  };
}
