/** The settings that exist, and their values. */
import { isIP, isIPv4 } from "node:net";
import { hint, parseQuantity, readDuration } from "@revoada/utils";
import { loginFault, networksFault } from "./access/values.ts";
import { isDomain } from "./names.ts";

export type Scope = "project" | "services" | "volumes";

/** A function returns what is wrong with a value. */
type Rule =
  | { readonly expected: string; readonly accepts: (value: string) => boolean }
  | ((value: string) => string | undefined);

export const isPort = (port: number): boolean => Number.isInteger(port) && port >= 1 && port <= 65_535;
export const secondsOf = (duration: string): number => Math.floor(Number(readDuration(duration)) / 1e9);

function isHost(text: string): boolean {
  const [, host = "", port = "80"] = /^([^:]+)(?::(\d+))?$/.exec(text.toLowerCase()) ?? [];
  return isDomain(host) && isIP(host) === 0 && isPort(Number(port));
}

const oneOf = (...values: readonly string[]): Rule => ({
  expected: values.join(" or "),
  accepts: (value) => values.includes(value),
});
const name: Rule = { expected: "a name in lower case", accepts: isDomain };
const ofClaim: Readonly<Record<string, Rule>> = {
  size: { expected: "a size from 16Mi, such as 20Gi", accepts: (value) => (parseQuantity(value) ?? 0) >= 2 ** 24 },
  // A failover needs 20 s to be sure that the machine has stopped, which count as lost.
  "max-loss": { expected: "a duration from 30s, such as 1m", accepts: (value) => secondsOf(value) >= 30 },
  "storage-class": name,
};
const ofVisitors: Readonly<Record<string, Rule>> = { login: loginFault, allow: networksFault };

const rules: Readonly<Record<Scope, Readonly<Record<string, Rule>>>> = {
  project: {
    ...ofClaim,
    ...ofVisitors,
    address: { expected: "an IPv4 address", accepts: isIPv4 },
    history: oneOf("true", "false"),
    "host-labels": oneOf("true", "false"),
    "keep-client-address": oneOf("true", "false"),
    "loopback-ports": oneOf("true", "false"),
    "ingress-namespace": name,
    "pull-secret": name,
    node: name,
  },
  services: {
    ...ofVisitors,
    public: oneOf("true", "false"),
    "public-ports": oneOf("true", "false"),
    host: { expected: "a host such as git.example.org", accepts: (value) => value.split(",").every(isHost) },
    check: {
      expected: "a path such as /healthz, or off",
      accepts: (value) => value === "off" || /^\/[!"$-~]{0,1023}$/.test(value),
    },
    node: name,
    "one-shot": oneOf("true", "false"),
    "tls-secret": name,
  },
  volumes: {
    ...ofClaim,
    claim: name,
    nfs: { expected: "SERVER:/PATH", accepts: (value) => /^[\w.-]+:\/(?!\/)/.test(value) },
    content: oneOf("ship", "import", "empty"),
    backup: oneOf("true", "false"),
    "backup-exclude": {
      expected: "paths in the volume, such as cache,tmp/thumbnails",
      accepts: (value) => value.split(",").every((path) => /^[^/\s]/.test(path) && !/(^|\/)\.\.?(\/|$)/.test(path)),
    },
    from: { expected: "the path of a directory or tar archive", accepts: (value) => /^[^~]/.test(value) },
  },
};

/** True if any scope has a setting of this name. */
export const isSetting = (key: string): boolean => Object.values(rules).some((known) => Object.hasOwn(known, key));

/** What is wrong with a setting, if anything. */
export function settingFault(scope: Scope, key: string, value: string): string | undefined {
  const known = Object.keys(rules[scope]);
  const rule = known.includes(key) ? rules[scope][key] : undefined;
  if (rule === undefined) return `unknown setting "${key}"${hint(key, known) || `; there are ${known.join(", ")}`}`;
  if (value === "none") return undefined;
  if (typeof rule === "function") return rule(value);
  return rule.accepts(value) ? undefined : `expected ${rule.expected}, got "${value}"`;
}
