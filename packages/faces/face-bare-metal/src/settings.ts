import { resolve } from "node:path";
import { InvalidValueError, type ServedFaceSettings } from "@revoada/fabric";

export interface Settings {
  readonly config: string | undefined;
  readonly socket: string | undefined;
  readonly tcp?: {
    readonly host: string;
    readonly port: number;
    readonly username: string;
    readonly passwordFile: string;
  };
}

const names = ["config", "socket", "listen", "username", "passwordFile"] as const;

/** Throws `FABRIC_INVALID_VALUE`. */
export function parseSettings(settings: ServedFaceSettings): Settings {
  for (const [name, value] of Object.entries(settings)) {
    if (!names.some((known) => known === name))
      throw new InvalidValueError("setting", name, `one of ${names.join(", ")}`);
    if (typeof value !== "string" || value === "") throw new InvalidValueError(name, value, "a non-empty string");
  }
  const { config, socket, listen, username, passwordFile } = settings as Partial<
    Record<(typeof names)[number], string>
  >;
  const paths = { config: config && resolve(config), socket: socket && resolve(socket) };
  if ((listen ?? username ?? passwordFile) === undefined) return paths;
  const [, host, port] = /^(\[[^\]]+\]|[^:]+):(\d+)$/.exec(listen ?? "") ?? [];
  if (host === undefined || Number(port) > 65_535) throw new InvalidValueError("listen", listen, "HOST:PORT");
  if (username === undefined || passwordFile === undefined)
    throw new InvalidValueError("listen", listen, "username and passwordFile to be set too");
  return { ...paths, tcp: { host, port: Number(port), username, passwordFile } };
}
