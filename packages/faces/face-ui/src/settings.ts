import { InvalidValueError, type ServedFaceSettings } from "@revoada/fabric";
import { FieldReader, formatAddress, type HostPort, parseAddress } from "@revoada/utils";

export interface UiSettings extends HostPort {
  readonly tls: boolean;
  readonly names: readonly string[];
}

const isHost = (name: unknown): name is string =>
  typeof name === "string" && parseAddress(formatAddress(name, 0)) !== undefined;

/** Checks the settings of the face. Throws `FABRIC_INVALID_VALUE`. */
export function parseSettings(given: ServedFaceSettings): UiSettings {
  const fields = new FieldReader(given, "faces[@revoada/face-ui]");
  const listen = fields.take("listen") ?? "127.0.0.1:7480";
  const address = parseAddress(listen);
  if (address === undefined)
    throw new InvalidValueError(fields.at("listen"), listen, "host:port, such as 127.0.0.1:7480");

  const isLoopback = /^(127(\.\d+){3}|::1|localhost)$/.test(address.host);
  const toggle = fields.take("tls") ?? !isLoopback;
  const tls = toggle === true || toggle === "on" || toggle === "true";
  if (!tls && toggle !== false && toggle !== "off" && toggle !== "false")
    throw new InvalidValueError(fields.at("tls"), toggle, "on or off");
  if (!tls && !isLoopback)
    throw new InvalidValueError(fields.at("tls"), toggle, `on, because ${address.host} is not a loopback address`);

  const listed = fields.take("names") ?? [];
  const names: unknown = typeof listed === "string" ? listed.split(",") : listed;
  if (!Array.isArray(names) || !names.every(isHost))
    throw new InvalidValueError(fields.at("names"), listed, "a list of DNS names and IP addresses");
  if (names.length > 0 && !tls) throw new InvalidValueError(fields.at("names"), listed, "none without tls");
  fields.finish();
  return { ...address, tls, names };
}
