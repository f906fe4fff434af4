import { InvalidValueError, type ServedFaceSettings } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import { type OidcSettings, parseOidcSettings } from "./access/oidc/settings.ts";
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
  /** Login by OIDC, which is off by default. */
  readonly oidc?: OidcSettings;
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

/** Flags of kube-apiserver, in either spelling, that nothing here stands for. */
const unsupportedFeatures: readonly (readonly [RegExp, string])[] = [
  [/^authentication-?config/i, "structured authentication is not supported; use oidcIssuerUrl and oidcClientId"],
  [/^authentication-?token-?webhook/i, "webhook authentication is not supported"],
  [/^token-?auth-?file/i, "static token files are not supported; issue tokens with revoada kubeconfig"],
  [/^authorization-?(config|mode|webhook|policy)/i, "webhook and other authorizers than RBAC are not supported"],
];

function refuseUnsupported(given: ServedFaceSettings, fields: FieldReader): void {
  for (const [name, value] of Object.entries(given)) {
    const [, why] = unsupportedFeatures.find(([pattern]) => pattern.test(name)) ?? [];
    if (why !== undefined) throw new InvalidValueError(fields.at(name), value, `no such field (${why})`);
  }
}

/** Validates the settings of the face. Throws `FABRIC_INVALID_VALUE`. */
export function parseSettings(given: ServedFaceSettings): KubernetesSettings {
  const fields = new FieldReader(given, "faces[@revoada/face-k8s]");
  refuseUnsupported(given, fields);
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
  const oidc = parseOidcSettings(fields);
  fields.finish();
  return {
    ...listen,
    limits,
    names: names as readonly string[],
    serviceRange: range,
    ...(auditLog === undefined ? {} : { auditLog }),
    ...(oidc === undefined ? {} : { oidc }),
  };
}
