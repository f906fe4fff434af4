import { isIPv4 } from "node:net";
import { InvalidValueError, type ServedFaceSettings } from "@revoada/fabric";
import { FieldReader, parseAddress, parseQuantity, readDuration } from "@revoada/utils";

/** The checked form of `EtcdOptions`. */
export interface Settings {
  readonly host: string;
  readonly port: number;
  readonly auth: boolean;
  readonly tls: boolean;
  readonly names: readonly string[];
  readonly advertise: string | undefined;
  readonly quotaBytes: number;
  readonly progressIntervalMs: number | undefined;
}

export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || (isIPv4(host) && host.startsWith("127."));
}

/** The host of a URL, without the brackets of IPv6; empty if the URL is invalid. */
export function hostOf(url: string): string {
  return URL.parse(url)?.hostname.replace(/^\[|\]$/g, "") ?? "";
}

function parseToggle(value: unknown): boolean | undefined {
  if (value === true || value === "on" || value === "true") return true;
  return value === false || value === "off" || value === "false" ? false : undefined;
}

function parseNames(value: unknown): readonly string[] | undefined {
  const names: unknown = typeof value === "string" ? value.split(",") : value;
  const isName = (name: unknown): name is string => typeof name === "string" && /^[\w.:*-]+$/.test(name);
  return Array.isArray(names) && names.every(isName) ? names : undefined;
}

/** Checks the settings of the face. Throws `FABRIC_INVALID_VALUE`. */
export function parseSettings(given: ServedFaceSettings): Settings {
  const fields = new FieldReader(given, "faces[@revoada/face-etcd]");
  const read = <Value>(
    name: string,
    expected: string,
    parse: (value: unknown) => Value | undefined,
  ): Value | undefined => {
    const value = fields.take(name);
    if (value === undefined) return undefined;
    const parsed = parse(value);
    if (parsed === undefined) throw new InvalidValueError(fields.at(name), value, expected);
    return parsed;
  };
  const { host = "127.0.0.1", port = 2379 } = read("listen", "host:port, such as 127.0.0.1:2379", parseAddress) ?? {};
  const auth = read("auth", "on or off", parseToggle) ?? true;
  const tls = read("tls", "on or off", parseToggle) ?? auth;
  if (!(auth && tls) && !isLoopback(host))
    throw new InvalidValueError(
      fields.at(auth ? "tls" : "auth"),
      "off",
      `on, because ${host} is not a loopback address`,
    );
  const scheme = tls ? "https://" : "http://";
  const advertise = read("advertise", `${scheme}host:port`, (url) =>
    typeof url === "string" && url.startsWith(scheme) && parseAddress(url.slice(scheme.length))?.port ? url : undefined,
  );
  const quotaBytes = read("quota", "a size of at least 1Mi, such as 2Gi", (value) => {
    const bytes = parseQuantity(String(value)) ?? 0;
    return bytes >= 2 ** 20 && bytes <= Number.MAX_SAFE_INTEGER ? Math.floor(bytes) : undefined;
  });
  const intervalMs = read("progressInterval", "a duration from 100ms to 1h", (value) => {
    const durationMs = Number(readDuration(String(value))) / 1e6;
    return durationMs >= 100 && durationMs <= 3_600_000 ? durationMs : undefined;
  });
  const names = read("names", "a list of DNS names and IP addresses", parseNames) ?? [];
  fields.finish();
  return {
    host,
    port,
    auth,
    tls,
    names,
    advertise,
    quotaBytes: quotaBytes ?? 2 ** 31,
    progressIntervalMs: intervalMs,
  };
}
