import type { ProjectTarget } from "@revoada/compose/deploy";
import { type LifecycleOptions, restartProject, startProject, stopProject } from "@revoada/compose/internal/deploy";
import type { Invocation } from "../cli/command.ts";
import { graceSecondsOf, waitTimeoutOf } from "./life-flags.ts";
import { withProject } from "./open-project.ts";

/** As in Compose, the flag replaces the variable. */
function profilesOf(invocation: Invocation): readonly string[] {
  if (invocation.has("profile")) return invocation.values("profile");
  return (invocation.io.environment["COMPOSE_PROFILES"] ?? "").split(",").map((name) => name.trim());
}

function optionsOf(invocation: Invocation): LifecycleOptions {
  return {
    services: invocation.arguments,
    profiles: profilesOf(invocation),
    noDeps: invocation.has("no-deps"),
    graceSeconds: graceSecondsOf(invocation),
    timeoutMs: waitTimeoutOf(invocation),
  };
}

async function perform(
  invocation: Invocation,
  operation: (target: ProjectTarget, options: LifecycleOptions) => Promise<void>,
  result: string,
): Promise<void> {
  const options = optionsOf(invocation);
  await withProject(invocation, async (target, local, program) => {
    await operation(target, { ...options, local, program });
    invocation.io.stdout.write(`${result} ${invocation.arguments.join(", ") || target.name}\n`);
  });
}

/** `revoada compose stop`. */
export function stop(invocation: Invocation): Promise<void> {
  return perform(invocation, stopProject, "stopped");
}

/** `revoada compose start`. */
export function start(invocation: Invocation): Promise<void> {
  return perform(invocation, startProject, "started");
}

/** `revoada compose restart`. */
export function restart(invocation: Invocation): Promise<void> {
  return perform(invocation, restartProject, "restarted");
}
