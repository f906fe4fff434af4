/**
 * Pod routes, Service addresses and cluster DNS.
 *
 * @packageDocumentation
 */
export {};
