/** Turns the error of a log line into text, and keeps its causes and its stack. */
import type { LogFields } from "@revoada/fabric";
import { isDefect } from "@revoada/utils";

const maxCauses = 8;
const maxCauseLength = 500;

/** Replaces an `Error` in `error` or `cause` with text. Adds `cause`, `defect`, and `stack` for a defect or if `wantsStack`. */
export function withErrorFields(fields: LogFields, wantsStack: boolean): LogFields {
  const error = fields["error"] instanceof Error ? fields["error"] : fields["cause"];
  if (!(error instanceof Error)) return fields;
  const causes = causesOf(error);
  const texts = causes.map(causeText);
  const given = fields["cause"];
  if (given !== undefined) texts.unshift(given === error ? errorText(error) : causeText(given));
  // The place of a bug says more than that of the error which wraps it.
  const traced = [error, ...causes].find(isDefect) ?? (wantsStack ? error : undefined);
  return {
    ...fields,
    ...(fields["error"] === error && { error: errorText(error) }),
    ...(texts.length > 0 && { cause: texts.join("; ") }),
    ...(isDefect(error) && { defect: true }),
    ...(traced instanceof Error && { stack: fields["stack"] ?? traced.stack }),
  };
}

function errorText({ code, message, name }: NodeJS.ErrnoException): string {
  // The messages of system errors begin with their code.
  return code === undefined || message.startsWith(`${code}:`) ? message || name : `${code}: ${message}`;
}

/** Nearest first, with the members of an `AggregateError`. */
function causesOf(error: Error): readonly unknown[] {
  const found = new Set<unknown>([error]);
  for (const each of found) {
    if (!(each instanceof Error)) continue;
    const { cause, errors } = each as Partial<AggregateError>;
    const members: readonly unknown[] = Array.isArray(errors) ? errors.slice(0, maxCauses) : [];
    for (const next of [cause, ...members]) if (next !== undefined && found.size <= maxCauses) found.add(next);
  }
  return [...found].slice(1);
}

/** Parsers and Node's checks of arguments quote their input, which may be a Secret. */
function quotesInput({ name, code = "" }: NodeJS.ErrnoException): boolean {
  return /Syntax|Parse|YAML/.test(name) || /^(FORMAT_|ERR_INVALID_ARG_|FABRIC_INVALID_VALUE)/.test(code);
}

function causeText(cause: unknown): string {
  if (cause instanceof Error && quotesInput(cause)) return (cause as NodeJS.ErrnoException).code ?? cause.name;
  // Other objects can hold anything, such as the claims of a token.
  const text =
    cause instanceof Error ? errorText(cause) : typeof cause === "string" ? cause : `a value of type ${typeof cause}`;
  return text.replaceAll(/:\/\/[^/\s]*@/g, "://[secret]@").slice(0, maxCauseLength);
}
