import { execInService } from "@revoada/compose/internal/deploy";
import { isFabricError } from "@revoada/fabric";
import type { Invocation } from "../cli/command.ts";
import { numberFlag } from "../cli/commands/common.ts";
import { attach } from "../cli/remote-terminal.ts";
import { note } from "./messages.ts";
import { withProject } from "./open-project.ts";
import { processOf, variablesOf } from "./process-flags.ts";

/** As in a shell. */
const notFoundCode = 127;

/** `revoada compose exec`. */
export function exec(invocation: Invocation): Promise<number> {
  const [service = "", ...command] = invocation.arguments;
  const options = {
    service,
    command,
    index: numberFlag(invocation, "index", { least: 1, most: 100_000 }),
    variables: variablesOf(invocation),
    detaches: invocation.has("detach"),
    ...processOf(invocation),
  };
  return withProject(invocation, async (target) => {
    using stream = await execInService(target, options);
    return await attach(invocation.io, stream, { stdin: !options.detaches, tty: options.tty }).catch(
      (error: unknown) => {
        if (!isFabricError(error, "AGENT_FAILED") || !error.message.includes("executable file not found")) throw error;
        note(invocation.io, `${service} has no program ${command[0]}`);
        return notFoundCode;
      },
    );
  });
}
