/**
 * Serves the D-Bus API of systemd for a whole cluster, so that `systemctl`, `systemd-run` and `busctl` work unmodified.
 *
 * @packageDocumentation
 */
export { servedFace } from "./face.ts";
export { facePlugin, systemd, type SystemdOptions } from "./plugin.ts";
