import { InvalidValueError, type ServedFaceSettings } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";

/** The settings of one entry of `faces:`. */
export interface NomadSettings {
  readonly host: string;
  readonly port: number;
  readonly acl: boolean;
  readonly tls: boolean;
  /** Additional names for the server certificate. */
  readonly names: readonly string[];
}

/** Checks the settings of the face. Throws `FABRIC_INVALID_VALUE`. */
export function parseSettings(given: ServedFaceSettings): NomadSettings {
  const fields = new FieldReader(given, "faces[@revoada/face-nomad]");
  const toggle = (name: string, fallback: boolean): boolean => {
    const value = fields.take(name) ?? fallback;
    if (value === true || value === "on" || value === "true") return true;
    if (value === false || value === "off" || value === "false") return false;
    throw new InvalidValueError(fields.at(name), value, "on or off");
  };
  const listen = fields.take("listen") ?? "127.0.0.1:4646";
  const [, bracketed, host = bracketed, port] =
    /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(typeof listen === "string" ? listen : "") ?? [];
  if (host === undefined || Number(port) > 65_535)
    throw new InvalidValueError(fields.at("listen"), listen, "host:port, such as 127.0.0.1:4646");
  const listed = fields.take("names") ?? [];
  const names = typeof listed === "string" ? listed.split(",") : listed;
  if (!Array.isArray(names) || names.some((name) => typeof name !== "string" || name === ""))
    throw new InvalidValueError(fields.at("names"), listed, "a list of DNS names and IP addresses");
  const isLoopback = /^(127(\.\d+){3}|::1|localhost)$/.test(host);
  const settings = {
    host,
    port: Number(port),
    acl: toggle("acl", true),
    tls: toggle("tls", !isLoopback),
    names: names as string[],
  };
  fields.finish();
  return settings;
}
