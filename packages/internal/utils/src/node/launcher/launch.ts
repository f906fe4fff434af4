import { FabricError } from "@revoada/fabric";
import { onAbort } from "@revoada/fabric/internal/util";
import { commandOf, type Outcome, quoted, Shell } from "./shell.ts";

/** How to run a program. */
export interface LaunchOptions {
  /** Must have `PATH`. */
  readonly env: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly input?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Runs a program in `/`, and resolves with how it ended. It must leave no process behind that writes to its output.
 *
 * On an abort or a timeout (`FABRIC_PROGRAM_TIMEOUT`) it kills the program and rejects at once, because one that waits for a device may never exit.
 */
export function launch(words: readonly string[], { env, timeoutMs, input, signal }: LaunchOptions): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const program = commandOf(words, env);
    const command = Shell.run(input ? `printf %s ${quoted(input)} 2>/dev/null | ${program}` : `${program} </dev/null`);
    const release = (): void => {
      clearTimeout(timer);
      unsubscribe?.();
    };
    const giveUp = (reason: unknown): void => {
      release();
      command.abandon();
      reject(reason);
    };
    const timer = setTimeout(() => {
      giveUp(new FabricError("FABRIC_PROGRAM_TIMEOUT", `${words[0]} did not end within ${timeoutMs / 1000} s`));
    }, timeoutMs);
    const unsubscribe = signal && onAbort(signal, () => giveUp(signal.reason));
    void command.outcome.then(resolve).finally(release);
  });
}
