/**
 * The API of supervisord over a Revoada cluster.
 *
 * @packageDocumentation
 */
export {};
