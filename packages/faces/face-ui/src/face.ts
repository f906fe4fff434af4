import type { ServedFace, ServedFaceSettings } from "@revoada/fabric";
import { startServer } from "./http/server.ts";
import { parseSettings } from "./settings.ts";

/** Creates the face. Throws `FABRIC_INVALID_VALUE` for a setting that is unknown or malformed. */
export function servedFace(settings: ServedFaceSettings = {}): ServedFace {
  const checked = parseSettings(settings);
  return {
    manifest: { name: "ui", api: "web page", auditsRequests: true },
    start: (context) => startServer(context, checked),
  };
}
