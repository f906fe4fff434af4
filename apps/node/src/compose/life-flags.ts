import type { DeployOptions } from "@revoada/compose/deploy";
import type { Invocation } from "../cli/command.ts";
import { numberFlag, parseDuration } from "../cli/commands/common.ts";
import { CliValueError } from "../errors.ts";

const conflicts = [
  ["force-recreate", "no-recreate"],
  ["always-recreate-deps", "no-recreate"],
  ["build", "no-build"],
] as const;

export function graceSecondsOf(invocation: Invocation): number | undefined {
  return numberFlag(invocation, "timeout", { least: 0, most: 86_400 });
}

export function waitTimeoutOf(invocation: Invocation): number | undefined {
  // Compose takes a number of seconds.
  const timeout = invocation.value("wait-timeout")?.replace(/^\d+$/, "$&s");
  return timeout === undefined ? undefined : parseDuration(timeout, "--wait-timeout");
}

function parseScale(text: string): readonly [string, number] {
  const [, name, replicas] = /^([^=]+)=(\d{1,4})$/.exec(text) ?? [];
  if (name === undefined) throw new CliValueError(`--scale: expected SERVICE=NUMBER, got ${JSON.stringify(text)}`);
  return [name, Number(replicas)];
}

/** Which services `up` works on, and what it does with them. */
export function selectionOf(invocation: Invocation): DeployOptions {
  const conflict = conflicts.find((flags) => flags.every((flag) => invocation.has(flag)));
  if (conflict !== undefined) throw new CliValueError(`--${conflict.join(" and --")} exclude each other`);
  const unforced = invocation.has("no-recreate") ? "never" : "changed";
  return {
    services: invocation.arguments,
    noDeps: invocation.has("no-deps"),
    recreate: invocation.has("force-recreate") ? "always" : unforced,
    recreatesDeps: invocation.has("always-recreate-deps"),
    noStart: invocation.has("no-start"),
    scale: new Map(invocation.values("scale").map(parseScale)),
    builds: invocation.has("build"),
  };
}
