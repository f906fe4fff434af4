/**
 * The etcd face as a plugin. Importing it loads nothing else.
 *
 * @packageDocumentation
 */
import type { FacePlugin, ServedFaceSettings } from "@revoada/fabric";

/** The settings of the etcd face. They are checked when it is served. */
export interface EtcdOptions {
  /** `host:port`; port 0 takes a free one. Default: `127.0.0.1:2379`. */
  readonly listen?: string;
  /** Whether calls need a client certificate or a token. False is allowed only on loopback. Default: true. */
  readonly auth?: boolean;
  /** False is allowed only on loopback. Default: the value of `auth`. */
  readonly tls?: boolean;
  /** Additional names and addresses for the serving certificate. */
  readonly names?: readonly string[];
  /** This node's client URL in the member list. Default: `listen`, with the node's address in place of a wildcard. */
  readonly advertise?: string;
  /** The size of keys, values and their history, in bytes or as a quantity. Default: `2Gi`. */
  readonly quota?: number | string;
  /** How often an idle watch with `progress_notify` is told the revision. Default: every 5 s if it has changed, else every 10 minutes. */
  readonly progressInterval?: string;
}

/** The etcd v3 API, for the `faces` of a node. */
export function etcd(options: EtcdOptions = {}): FacePlugin {
  return facePlugin({ ...options });
}

/** Makes the plugin from an entry of the setting `faces`. */
export function facePlugin(settings: ServedFaceSettings): FacePlugin {
  return {
    name: "etcd",
    package: "@revoada/face-etcd",
    source: { module: import.meta.url, settings },
    serve: async () => (await import("./face.ts")).servedFace(settings),
  };
}
