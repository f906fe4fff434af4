import { isDefect } from "./defect.ts";

const defectListeners = new Set<(reason: string, error: Error) => void>();
/** Reasons are constants in the code, unless a caller builds them. */
const warnedReasons = new Set<string>();
const maxWarnings = 256;

/**
 * Calls `listener` with each defect that reaches {@link ignore} in this thread, until the returned function is called.
 *
 * While there is no listener, the first defect of each reason is a warning of the process, with the code `FABRIC_IGNORED_DEFECT`.
 */
export function onIgnoredDefect(listener: (reason: string, error: Error) => void): () => void {
  defectListeners.add(listener);
  return () => void defectListeners.delete(listener);
}

function warn(reason: string, error: Error): void {
  if (warnedReasons.has(reason) || warnedReasons.size >= maxWarnings) return;
  warnedReasons.add(reason);
  process.emitWarning(`ignored a defect (${reason})`, { code: "FABRIC_IGNORED_DEFECT", detail: error.stack });
}

function report(reason: string, error: Error): void {
  if (defectListeners.size === 0) warn(reason, error);
  for (const listener of defectListeners) {
    try {
      listener(reason, error);
    } catch {
      // The caller relies on a handler that never throws.
      warn(reason, error);
    }
  }
}

/**
 * A rejection handler that discards any error. `reason` tells the reader why that is safe.
 *
 * No reason covers a bug, so a defect is also reported to {@link onIgnoredDefect}. If bad input can cause a bare `TypeError` or `RangeError`, wrap that
 * where it is thrown.
 *
 * @example
 * ```ts
 * await stream.send(answer).catch(ignore("the peer has gone"));
 * ```
 */
export function ignore(reason: string): (error?: unknown) => undefined;
/** A rejection handler that gives `fallback` instead of any error. */
export function ignore<Fallback>(reason: string, fallback: Fallback): (error?: unknown) => Fallback;
export function ignore(reason: string, fallback?: unknown): (error?: unknown) => unknown {
  return (error) => {
    if (isDefect(error)) report(reason, error as Error);
    return fallback;
  };
}

/** A rejection handler that gives undefined for an error with one of `codes`, and throws any other. */
export function unlessCode(...codes: readonly (string | number)[]): (error: unknown) => undefined {
  return (error) => {
    const code = (error as { readonly code?: string | number } | undefined)?.code;
    if (code === undefined || !codes.includes(code)) throw error;
  };
}

/** A rejection handler that gives undefined if a path does not exist, and throws any other error. */
export const unlessMissing: (error: unknown) => undefined = unlessCode("ENOENT", "ENOTDIR");
