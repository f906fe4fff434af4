import { execInService } from "@revoada/compose/deploy";
import type { Invocation } from "../cli/command.ts";
import { numberFlag } from "../cli/commands/common.ts";
import { attach } from "../cli/remote-terminal.ts";
import { CliValueError } from "../errors.ts";
import { withProject } from "./open-project.ts";

/** A name without a value takes the user's own. */
function variablesOf(invocation: Invocation): readonly string[] {
  return invocation.values("env").flatMap((text) => {
    if (/^[-=]/.test(text)) throw new CliValueError(`--env: expected NAME=VALUE, got ${JSON.stringify(text)}`);
    if (text.includes("=")) return text;
    const value = invocation.io.environment[text];
    return value === undefined ? [] : `${text}=${value}`;
  });
}

/** `revoada compose exec`. */
export function exec(invocation: Invocation): Promise<number> {
  const { io } = invocation;
  const [service = "", ...command] = invocation.arguments;
  const options = {
    service,
    command,
    index: numberFlag(invocation, "index", { least: 1, most: 100_000 }),
    user: invocation.value("user"),
    directory: invocation.value("workdir"),
    variables: variablesOf(invocation),
    tty: io.terminal !== undefined && !invocation.has("no-tty"),
  };
  return withProject(invocation, async (target) => {
    using stream = await execInService(target, options);
    return await attach(io, stream, { stdin: true, tty: options.tty });
  });
}
