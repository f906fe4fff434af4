/**
 * The page as a plugin. Importing it loads nothing else.
 *
 * @packageDocumentation
 */
import type { FacePlugin, ServedFaceSettings } from "@revoada/fabric";

/** The settings of the page. They are checked when it is served. */
export interface UiOptions {
  /** `host:port`; port 0 takes a free one. Default: `127.0.0.1:7480`. */
  readonly listen?: string;
  /** Default: true, except on loopback. Only there can it be false. */
  readonly tls?: boolean;
  /** Additional names and addresses for the serving certificate. Login links use the first. */
  readonly names?: readonly string[];
}

/** The cluster's web page, for the `faces` of a node. */
export function ui(options: UiOptions = {}): FacePlugin {
  return facePlugin({ ...options });
}

/** Makes the plugin from an entry of the setting `faces`. */
export function facePlugin(settings: ServedFaceSettings): FacePlugin {
  return {
    name: "ui",
    package: "@revoada/face-ui",
    source: { module: import.meta.url, settings },
    serve: async () => (await import("./face.ts")).servedFace(settings),
  };
}
