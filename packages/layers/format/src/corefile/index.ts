/**
 * Reads the hosts, rewrites and stub domains of a `coredns-custom` ConfigMap, in the syntax of CoreDNS' Corefile.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { type CustomDns, readCustomDns } from "./custom-dns.ts";
