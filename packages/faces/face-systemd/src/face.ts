import { isAbsolute, resolve } from "node:path";
import { InvalidValueError, type ServedFace, type ServedFaceSettings } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import { serveBus } from "./api/server.ts";

/**
 * The face, for a node's `faces:` setting. Its one setting, `directory`, is where the socket `bus` and a copy of the unit
 * files go; the default is in the node's data directory. Throws `FABRIC_INVALID_VALUE`.
 */
export function servedFace(settings: ServedFaceSettings): ServedFace {
  const fields = new FieldReader(settings, "systemd");
  const directory = fields.take("directory");
  fields.finish();
  if (directory !== undefined && (typeof directory !== "string" || !isAbsolute(directory)))
    throw new InvalidValueError(fields.at("directory"), directory, "an absolute path");
  return {
    manifest: { name: "systemd", api: "systemd 252", auditsRequests: true },
    start: (context) => serveBus(context, resolve(directory ?? context.node.directory)),
  };
}
