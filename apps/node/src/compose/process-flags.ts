/** The flags that `exec` and `run` share. */
import type { Invocation } from "../cli/command.ts";
import { CliValueError } from "../errors.ts";

/** Each as `NAME=VALUE`. A name without a value takes the user's own. */
export function variablesOf(invocation: Invocation): readonly string[] {
  return invocation.values("env").flatMap((text) => {
    if (/^[-=]/.test(text)) throw new CliValueError(`--env: expected NAME=VALUE, got ${JSON.stringify(text)}`);
    if (text.includes("=")) return text;
    const value = invocation.io.environment[text];
    return value === undefined ? [] : `${text}=${value}`;
  });
}

export function processOf(invocation: Invocation): {
  readonly user: string | undefined;
  readonly directory: string | undefined;
  readonly tty: boolean;
} {
  const user = invocation.value("user");
  const directory = invocation.value("workdir");
  if (user !== undefined && user.split(":").length > 2)
    throw new CliValueError(`--user: expected USER or USER:GROUP, got ${JSON.stringify(user)}`);
  const tty = invocation.io.terminal !== undefined && !invocation.has("no-tty") && !invocation.has("detach");
  return { user, directory, tty };
}
