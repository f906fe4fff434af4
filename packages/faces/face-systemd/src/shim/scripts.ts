import { readFileSync } from "node:fs";

/** The compiler does not copy the scripts, so the compiled module reads them from `src` too. */
const read = (name: string): string => readFileSync(new URL(`../../src/shim/${name}`, import.meta.url), "utf8");

/** The scripts travel in the pod's environment: the unit's user may be unable to read this package. */
export function shimEnvironment(): Record<string, string> {
  return { SHIM_SOURCE: read("shim.pl"), SHIM_RELAY: read("relay.pl") };
}

export const shimCommand: readonly string[] = ["perl", "-e", "eval $ENV{SHIM_SOURCE}; die $@"];
export const relayCommand: readonly string[] = ["perl", "-e", "eval $ENV{SHIM_RELAY}; die $@"];

/** Adds what to install to the runtime's complaint about a missing interpreter. */
export function explainStartFailure(message: string): string {
  return /\bperl\b/.test(message)
    ? `units need Perl on the node (Debian: perl-base, Fedora: perl-interpreter): ${message}`
    : message;
}
