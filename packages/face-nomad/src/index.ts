/**
 * The Nomad HTTP API over the cluster's catalog.
 *
 * @packageDocumentation
 */
/** The name of this package. */
export const packageName: string = "@revoada/face-nomad";
