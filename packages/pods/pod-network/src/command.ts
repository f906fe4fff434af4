import { FabricError } from "@revoada/fabric";
import { ignore, messageOf } from "@revoada/utils";
import { launch, type Outcome } from "@revoada/utils/node";

const notInstalled = 127;

export function commandEnvironment(): { readonly PATH: string } {
  return { PATH: `${process.env["PATH"] ?? "/usr/bin"}:/usr/sbin:/sbin` };
}

export function commandFailure(message: string): FabricError {
  return new FabricError("NETWORK_COMMAND_FAILED", message, { retryable: true });
}

/** Runs a program in `/`, and resolves with how it ended. Rejects with `NETWORK_COMMAND_FAILED` if it is not installed or takes too long. */
export async function attempt(
  words: readonly string[],
  { input, timeoutMs = 60_000 }: { readonly input?: string; readonly timeoutMs?: number },
): Promise<Outcome> {
  const outcome = await launch(words, { env: commandEnvironment(), input, timeoutMs }).catch((error: unknown) => {
    throw commandFailure(`${words.join(" ")} failed: ${messageOf(error)}`);
  });
  // A program that starts another passes the status on, and its message names the missing one.
  if (outcome.status === notInstalled && outcome.stderr.includes(`${words[0]}: not found`))
    throw commandFailure(`${words[0]} is not installed`);
  return outcome;
}

/** Runs a program in `/`, and resolves with its output. Rejects with `NETWORK_COMMAND_FAILED`. */
export async function run(line: string | readonly string[], input = ""): Promise<string> {
  const words = typeof line === "string" ? line.split(" ") : line;
  const { status, stdout, stderr } = await attempt(words, { input });
  if (status === 0) return stdout;
  const reason = stderr.trim().split("\n").slice(0, 2).join(": ").slice(0, 500) || `status ${status}`;
  throw commandFailure(`${words.join(" ")} failed: ${reason}`);
}

export function succeeds(line: string): Promise<boolean> {
  return run(line).then(() => true, ignore("the failure is the answer", false));
}
