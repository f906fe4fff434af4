import type { Flags } from "@revoada/compose/internal";
import type { Invocation } from "../cli/command.ts";
import { CliValueError } from "../errors.ts";

/** The value of `--filter KEY=VALUE`, for a command that knows one key. */
export function filterOf(invocation: Invocation, key: string): string | undefined {
  const text = invocation.value("filter");
  if (text === undefined || text.startsWith(`${key}=`)) return text?.slice(key.length + 1);
  throw new CliValueError(`--filter: expected ${key}=VALUE, got ${JSON.stringify(text)}`);
}

function historyOf(invocation: Invocation): string | undefined {
  if (!invocation.has("no-history")) return invocation.has("history") ? "true" : undefined;
  if (invocation.has("history")) throw new CliValueError("--history and --no-history exclude each other");
  return "none";
}

/** The settings of a project that the command line overrides. */
export function flagsOf(invocation: Invocation): Flags {
  const list = (name: string) => (invocation.has(name) ? invocation.values(name) : undefined);
  return {
    host: list("host"),
    check: list("check"),
    size: invocation.value("size"),
    maxLoss: invocation.value("max-loss"),
    history: historyOf(invocation),
    storageClass: invocation.value("storage-class"),
    pullSecret: invocation.value("pull-secret"),
    address: invocation.value("address"),
    node: list("node"),
    volume: list("volume"),
    abandon: list("abandon"),
    rename: list("rename"),
    fresh: invocation.has("fresh"),
    renewAnonymous: invocation.has("renew-anon-volumes"),
  };
}
