/**
 * Unit files and the D-Bus API of systemd over the cluster's catalog.
 *
 * @packageDocumentation
 */
/** The name of this package. */
export const packageName: string = "@revoada/face-systemd";
